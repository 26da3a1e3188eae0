# A Holt cluster of three servers on one machine. docs/containers.md has more.
#
#   docker compose up --wait                          three servers
#   docker compose --profile monitoring up --wait     with Prometheus and Grafana
#   docker compose --profile five up --detach         grow to five servers
#   docker compose run --rm shrink                    move all data back to the first three
#   docker compose rm --stop --force holt-3 holt-4    after that, or they join at their next start

name: holt

x-container: &container
  image: holt
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-server: &server
  <<: *container
  # An image before 0.16.0 refuses this argument. It would ignore a variable, and start empty.
  command: server ${HOLT_FOUNDING_FROM:+"--founding-from=${HOLT_FOUNDING_FROM:-}"}
  restart: unless-stopped
  stop_grace_period: 60s
  tmpfs: [/tmp]
  depends_on:
    secrets: { condition: service_completed_successfully }
  networks:
    default: { aliases: [holt] }
  healthcheck:
    test: [CMD, holt, health]
    interval: 5s
    timeout: 10s
    start_period: 5m

x-options: &options
  HOLT_JOIN: holt:7000
  HOLT_FOUNDERS: holt-0:7000 holt-1:7000 holt-2:7000
  # Set these in .env, and keep them: `up` recreates all servers at once when a variable changes.
  HOLT_FOUNDING_GROUPS: ${HOLT_FOUNDING_GROUPS:-1}
  HOLT_FOUNDING_UNTIL: ${HOLT_FOUNDING_UNTIL:-}
  HOLT_FOUNDING_KEY_FILE: ${HOLT_FOUNDING_KEY_FILE:-}
  HOLT_ARCHIVE: ${HOLT_ARCHIVE:-}
  HOLT_ARCHIVE_KEEP: ${HOLT_ARCHIVE_KEEP:-7d}
  HOLT_BACKUP_ENCRYPT_TO: ${HOLT_BACKUP_ENCRYPT_TO:-}

  # The bucket's credentials, region and endpoint. Without keys, the machine's role is used.
  AWS_CONFIG_FILE: /run/secrets/aws-config
  HOLT_FOUNDING_PERMIT_FILE: /run/secrets/founding-permit
  HOLT_AUTO_REPLACE: "yes"
  HOLT_REQUIREPASS_FILE: /run/secrets/password
  HOLT_BUS_SECRET_FILE: /run/secrets/bus-secret
  HOLT_HTTP_BIND: 0.0.0.0

x-resize: &resize
  <<: *container
  entrypoint: [holt, cluster, set-servers, --connect, "holt-0:7000"]
  environment: { HOLT_REQUIREPASS_FILE: /run/secrets/password }
  volumes: ["secrets:/run/secrets:ro"]
  healthcheck: { disable: true }

services:
  # Generates the secrets once, and with them the permission to found a cluster. The servers delete
  # that when they have founded one. The volume is mounted at /data to get the image's owner.
  secrets:
    <<: *container
    build: { context: .., dockerfile: Containerfile }
    volumes: ["secrets:/data"]
    healthcheck: { disable: true }
    entrypoint: [sh, -ec]
    command:
      - |
        cd /data
        if [ -e bus-secret ]; then exit; fi
        random() { od -An -N24 -tx1 /dev/urandom | tr -d ' \n'; }
        # Prometheus and Grafana run as other users.
        chmod 755 .
        random > password
        random > grafana-password
        touch founding-permit
        (umask 077 && echo "encrypted-$$(random)" > bus-secret.tmp)
        sync . password grafana-password founding-permit bus-secret.tmp
        mv bus-secret.tmp bus-secret
        sync .
  # Stores its input as /run/secrets/NAME: docker compose run --rm -T put-secret NAME < FILE
  put-secret:
    <<: *container
    profiles: [put-secret]
    depends_on:
      secrets: { condition: service_completed_successfully }
    volumes: ["secrets:/data"]
    healthcheck: { disable: true }
    entrypoint: [sh, -ec, 'umask 077; cat > "/data/$$1"; sync /data "/data/$$1"', put-secret]

  holt-0:
    <<: *server
    environment: { <<: *options, HOLT_JOIN_AS: "holt-0:7000" }
    volumes: ["holt-0:/data", "secrets:/run/secrets"]
    ports: ["127.0.0.1:7000:7000", "127.0.0.1:9121:9121"]
  holt-1:
    <<: *server
    environment: { <<: *options, HOLT_JOIN_AS: "holt-1:7000" }
    volumes: ["holt-1:/data", "secrets:/run/secrets"]
    ports: ["127.0.0.1:7100:7000"]
  holt-2:
    <<: *server
    environment: { <<: *options, HOLT_JOIN_AS: "holt-2:7000" }
    volumes: ["holt-2:/data", "secrets:/run/secrets"]
    ports: ["127.0.0.1:7200:7000"]

  holt-3:
    <<: *server
    profiles: [five]
    environment: { <<: *options, HOLT_JOIN_AS: "holt-3:7000" }
    volumes: ["holt-3:/data", "secrets:/run/secrets"]
  holt-4:
    <<: *server
    profiles: [five]
    environment: { <<: *options, HOLT_JOIN_AS: "holt-4:7000" }
    volumes: ["holt-4:/data", "secrets:/run/secrets"]
  grow:
    <<: *resize
    profiles: [five]
    command: ["holt-0:7000", "holt-1:7000", "holt-2:7000", "holt-3:7000", "holt-4:7000"]
    depends_on:
      holt-0: { condition: service_healthy }
  shrink:
    <<: *resize
    profiles: [shrink]
    command: ["holt-0:7000", "holt-1:7000", "holt-2:7000"]

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    depends_on:
      secrets: { condition: service_completed_successfully }
    volumes:
      - ./prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
      - secrets:/run/secrets:ro
    ports: ["127.0.0.1:9090:9090"]
  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    depends_on:
      secrets: { condition: service_completed_successfully }
    environment: { GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password }
    volumes:
      - ./grafana/provisioning/dashboards.yml:/etc/grafana/provisioning/dashboards/holt.yml:ro
      - ./grafana/provisioning/datasources.yml:/etc/grafana/provisioning/datasources/holt.yml:ro
      - ./grafana/holt.json:/etc/grafana/dashboards/holt.json:ro
      - secrets:/run/secrets:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  secrets:
  holt-0:
  holt-1:
  holt-2:
  holt-3:
  holt-4:
  prometheus:
