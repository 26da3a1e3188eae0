{{- /*
The rolling update of a Parallel StatefulSet deletes its last pod even if another one is down, which
costs a group its majority. So an upgrade needs all pods ready, except those that it removes.

The override names one revision, because `--reuse-values` would keep a plain switch on for ever.
*/}}
{{- $name := include "holt.name" . }}
{{- $replicas := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if ne (int .Values.forceRevision) (int .Release.Revision) }}
{{- $unready := list }}
{{- range $at := until (int (min $replicas .Values.servers)) }}
{{- $podName := printf "%s-%d" $name $at }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
{{- $isReady := false }}
{{- range dig "status" "conditions" list $pod }}
{{- if eq .type "Ready" }}{{ $isReady = eq .status "True" }}{{ end }}
{{- end }}
{{- if or (not $isReady) (dig "metadata" "deletionTimestamp" "" $pod) }}
{{- $unready = append $unready $podName }}
{{- end }}
{{- end }}
{{- with $unready }}
{{- fail (printf "Pods are not ready: %s. An upgrade could restart another one, and the cluster would lose its majority. Wait until they are ready, or upgrade anyway with the value forceRevision=%d" (join ", " .) (int $.Release.Revision)) }}
{{- end }}
{{- end }}
