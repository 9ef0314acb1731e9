{{/* Name of the StatefulSet, the client Service and everything else: the release's name, with "taffrail" in it. Pods add
"-nodes" and an ordinal, and a DNS name has at most 63 characters. */}}
{{- define "taffrail.name" -}}
{{- if contains "taffrail" .Release.Name }}{{ .Release.Name | trunc 50 | trimSuffix "-" }}
{{- else }}{{ printf "%s-taffrail" .Release.Name | trunc 50 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{/* Labels that select the nodes. They cannot change in an existing StatefulSet. */}}
{{- define "taffrail.selector" -}}
app.kubernetes.io/name: taffrail
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: node
{{- end }}

{{- define "taffrail.labels" -}}
{{ include "taffrail.selector" . }}
{{ include "taffrail.release" . }}
{{- end }}

{{- define "taffrail.release" -}}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end }}

{{- define "taffrail.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* Controllers as the setting `controllers` lists them. The names are relative to the pods' namespace. */}}
{{- define "taffrail.controllers" -}}
{{- $name := include "taffrail.name" . -}}
{{- $list := list -}}
{{- range $id := until (int .Values.controllers) -}}
{{- $list = append $list (printf "%d@%s-%d.%s-nodes:9651:9650" $id $name $id $name) -}}
{{- end -}}
{{ join "," $list }}
{{- end }}

{{/* A quantity of memory in MiB, rounded down. */}}
{{- define "taffrail.mebibytes" -}}
{{- $text := toString . -}}
{{- $number := regexFind "^[0-9.]+" $text | float64 -}}
{{- $unit := regexFind "[A-Za-z]*$" $text -}}
{{- $bytes := dict "" 1 "k" 1000 "M" 1000000 "G" 1000000000 "T" 1000000000000 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- if not (hasKey $bytes $unit) }}{{ fail (printf "resources.limits.memory is %s: use a unit such as Gi or Mi" $text) }}{{ end -}}
{{- divf (mulf $number (get $bytes $unit)) 1048576 | floor | int64 -}}
{{- end }}

{{/* Options for Java, with the heap. Fails if the heap does not fit into the memory limit. */}}
{{- define "taffrail.javaOptions" -}}
{{- $options := list -}}
{{- with .Values.heap -}}
{{- $heap := include "taffrail.mebibytes" . | int64 -}}
{{- with (($.Values.resources).limits).memory -}}
{{- $limit := include "taffrail.mebibytes" . | int64 -}}
{{- if contains "MaxDirectMemorySize" $.Values.javaOptions -}}
{{- if ge $heap $limit }}{{ fail (printf "heap is %s, but resources.limits.memory is %s" $.Values.heap (toString .)) }}{{ end -}}
{{- else if ge (mul $heap 2) $limit -}}
{{- fail (printf "heap is %s, but resources.limits.memory is %s: a heap must be smaller than half of the limit, because direct memory may become as large as the heap" $.Values.heap (toString .)) -}}
{{- end -}}
{{- end -}}
{{- $options = append $options (printf "-Xmx%dm" $heap) -}}
{{- end -}}
{{- with .Values.javaOptions }}{{ $options = append $options . }}{{ end -}}
{{ join " " $options }}
{{- end }}

{{/* Security settings of every container. */}}
{{- define "taffrail.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop:
    - ALL
{{- end }}

{{/* Security settings of every pod. The image's user is 10001. */}}
{{- define "taffrail.podSecurity" -}}
runAsNonRoot: true
runAsUser: 10001
runAsGroup: 10001
fsGroup: 10001
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{/* Not empty if the nodes serve only TLS. */}}
{{- define "taffrail.enforcesTls" -}}
{{ if and .Values.tls.secret (eq .Values.tls.mode "enforce") }}true{{ end }}
{{- end }}

{{/* Variables with which commands use the certificate of the nodes. */}}
{{- define "taffrail.tlsEnv" -}}
- name: TAFFRAIL_CLIENT_TLS_CA
  value: /etc/taffrail-tls/ca.crt
- name: TAFFRAIL_CLIENT_TLS_CERT
  value: /etc/taffrail-tls/tls.crt
- name: TAFFRAIL_CLIENT_TLS_KEY
  value: /etc/taffrail-tls/tls.key
{{- end }}

{{- define "taffrail.tlsMount" -}}
- name: tls
  mountPath: /etc/taffrail-tls
  readOnly: true
{{- end }}

{{- define "taffrail.tlsVolume" -}}
- name: tls
  secret:
    secretName: {{ .Values.tls.secret }}
{{- end }}
