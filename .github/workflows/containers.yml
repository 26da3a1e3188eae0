# Checked with actionlint, but not yet run on GitHub.
name: Containers

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  image:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      COMPOSE_FILE: deploy/compose.yaml
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the image and start three servers
        run: docker compose up --wait --wait-timeout 300
      - name: A write survives the loss of a server
        run: |
          docker compose exec -T holt-0 holt cli SET hello world
          docker compose kill holt-0
          # The read can fail during an election.
          for _ in {1..10}; do
            value=$(docker compose exec -T holt-1 holt cli GET hello) && break
            sleep 2
          done
          test "$value" = world
      - name: The server comes back
        run: |
          docker compose up --wait --wait-timeout 300 --no-deps holt-0
          test "$(docker compose exec -T holt-0 holt cli GET hello)" = world
      - if: failure()
        run: docker compose logs

  chart:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v4
      - run: helm lint --strict deploy/helm/holt
      - uses: helm/kind-action@v1
        with:
          cluster_name: holt
      - run: docker build --file Containerfile --tag holt:ci .
      - run: kind load docker-image holt:ci --name holt
      - name: Install three servers on one small node
        run: |
          helm install holt deploy/helm/holt --wait --timeout 10m \
            --set image.tag=ci,image.pullPolicy=Never,spread.nodes=preferred \
            --set resources.requests.cpu=100m,resources.requests.memory=512Mi
          kubectl exec holt-0 -- holt cli SET hello world
      - name: A write survives a rolling update
        run: |
          helm upgrade holt deploy/helm/holt --reuse-values --wait --timeout 10m \
            --set podAnnotations.restarted=once
          kubectl rollout status statefulset/holt --timeout 10m
          test "$(kubectl exec holt-2 -- holt cli GET hello)" = world
      - if: failure()
        run: |
          kubectl describe pods
          kubectl logs --selector app.kubernetes.io/instance=holt --prefix --tail 200
