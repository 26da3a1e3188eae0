{{/*
`helm upgrade --reuse-values` uses the defaults of the chart that was installed. So a value that the
schema does not require may be missing, and the templates repeat its default.
*/}}

{{/* Takes two maps, which may be missing, and gives JSON. The second wins, and null removes a key. */}}
{{- define "holt.merged" -}}
{{- $merged := dict -}}
{{- range $map := . -}}
{{- range $key, $value := $map -}}
{{- $_ := set $merged $key $value -}}
{{- if kindIs "invalid" $value }}{{ $_ = unset $merged $key }}{{ end -}}
{{- end -}}
{{- end -}}
{{- toJson $merged -}}
{{- end }}

{{/* Short enough for the suffixes of pods and jobs. It contains "holt", which the alerts need. */}}
{{- define "holt.name" -}}
{{- $name := .Values.fullnameOverride | default .Release.Name -}}
{{- if not (contains "holt" $name) }}{{ $name = printf "%s-holt" $name }}{{ end -}}
{{- if gt (len $name) 50 }}{{ fail "The name of the release is too long" }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "holt.labels" -}}
app.kubernetes.io/name: holt
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "holt.serverLabels" -}}
{{ include "holt.labels" . }}
app.kubernetes.io/component: server
{{- end }}

{{- define "holt.secretName" -}}
{{ .Values.existingSecret | default (include "holt.name" .) }}
{{- end }}

{{/* The name of the headless service, below which each server has its own. */}}
{{- define "holt.domain" -}}
{{ include "holt.name" . }}-servers.{{ .Release.Namespace }}.svc
{{- end }}

{{/* Takes the root and a number. Gives the addresses of so many servers, separated by spaces. */}}
{{- define "holt.addresses" -}}
{{- $root := index . 0 -}}
{{- range $at := until (int (index . 1)) -}}
{{ if $at }} {{ end }}{{ include "holt.name" $root }}-{{ $at }}.{{ include "holt.domain" $root }}:7000
{{- end -}}
{{- end }}

{{/* "yes", or nothing. With more servers than founders, empty founders prove nothing. */}}
{{- define "holt.mayFound" -}}
{{- $founding := .Values.founding -}}
{{- if or (eq $founding.permit "always") (and (eq $founding.permit "install") .Release.IsInstall) -}}
{{- if ne (int .Values.servers) (int $founding.founders) -}}
{{- fail "A new cluster needs as many founding.founders as servers. If the cluster exists, set founding.permit=never" -}}
{{- end -}}
yes
{{- end -}}
{{- end }}

{{- define "holt.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- $given := dig "podSecurityContext" (dict "fsGroup" 1000) .Values.AsMap }}
securityContext: {{ include "holt.merged" (list $context $given) }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . | quote }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "holt.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- $context := dict "readOnlyRootFilesystem" true "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{ include "holt.merged" (list $context .Values.securityContext) }}
{{- end }}

{{/* What both a server and the `holt` program need: variables, mounts and volumes. */}}
{{- define "holt.accessVariables" -}}
- { name: HOLT_REQUIREPASS_FILE, value: /etc/holt/secrets/password }
{{- if .Values.tls.secretName }}
- { name: HOLT_TLS, value: {{ ternary "required" "optional" .Values.tls.required }} }
- { name: HOLT_TLS_CERT_FILE, value: /etc/holt/tls/tls.crt }
- { name: HOLT_TLS_KEY_FILE, value: /etc/holt/tls/tls.key }
- { name: HOLT_TLS_CA_CERT_FILE, value: /etc/holt/tls/ca.crt }
{{- end }}
{{- end }}

{{- define "holt.accessMounts" -}}
- { name: secrets, mountPath: /etc/holt/secrets, readOnly: true }
{{- if .Values.tls.secretName }}
- { name: tls, mountPath: /etc/holt/tls, readOnly: true }
{{- end }}
{{- end }}

{{- define "holt.accessVolumes" -}}
- { name: secrets, secret: { secretName: {{ include "holt.secretName" . | quote }} } }
{{- with .Values.tls.secretName }}
- { name: tls, secret: { secretName: {{ . | quote }} } }
{{- end }}
{{- end }}
