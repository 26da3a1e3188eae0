{{- /*
Before the StatefulSet shrinks, its last servers are removed from the cluster. After it has grown,
the new ones get replicas. An upgrade that may still found the cluster has nothing to scale.

The first job has the new values but asks the old servers, so an upgrade skips it if it is known not
to shrink. `helm template` finds no StatefulSet. A rollback uses the hooks that were rendered for
its revision, and cannot know.
*/}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "holt.name" .) }}
{{- $shrinks := gt (int (dig "spec" "replicas" 0 $set)) (int .Values.servers) }}
{{- $mayFound := include "holt.mayFound" . }}
{{- if and $mayFound $shrinks }}
{{- fail "Shrinking needs founding.permit=never, so that the data moves first. If no cluster has formed, uninstall the release, delete its volumes and install again" }}
{{- end }}
{{- $isNeeded := dict "shrink" (or $shrinks (empty $set)) "grow" true }}
{{- $addresses := include "holt.addresses" (list . .Values.servers) | splitList " " }}
{{- range $job, $when := dict "shrink" "pre" "grow" "post" }}
{{- $name := printf "%s-%s" (include "holt.name" $) $job }}
{{- if dig "status" "active" 0 (lookup "batch/v1" "Job" $.Release.Namespace $name) }}
{{- fail (printf "The job of an earlier upgrade still scales the cluster to its own list of servers. Wait for it, or run: kubectl delete job %s" $name) }}
{{- end }}
{{- if dig "scalingJobs" true $.Values.AsMap }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- include "holt.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $when }}-rollback{{ if and (not $mayFound) (get $isNeeded $job) }},{{ $when }}-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: {{ int $.Values.scalingTimeoutSeconds }}
  template:
    metadata:
      labels: {{ include "holt.merged" (list $.Values.podLabels (include "holt.labels" $ | fromYaml)) }}
    spec:
      {{- include "holt.pod" $ | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        - name: {{ $job }}
          {{- include "holt.container" $ | nindent 10 }}
          args:
            - cluster
            - set-servers
            {{- range $addresses }}
            - {{ . }}
            {{- end }}
            - --connect={{ first $addresses }}
            {{- if eq $job "shrink" }}
            - --shrink-only
            {{- end }}
          env: {{- include "holt.accessVariables" $ | nindent 12 }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          volumeMounts: {{- include "holt.accessMounts" $ | nindent 12 }}
      volumes: {{- include "holt.accessVolumes" $ | nindent 8 }}
{{- end }}
{{- end }}
