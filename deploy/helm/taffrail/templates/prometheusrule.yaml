{{- if (.Values.prometheusRule).enabled }}
{{- if not .Values.serviceMonitor.enabled }}
{{- fail "prometheusRule needs serviceMonitor.enabled=true, because its rules select the label `cluster` that the ServiceMonitor adds" }}
{{- end }}
{{- /* Each release has its own copy of the rules, so they must select only its nodes. A metric can have only one pair of braces. */}}
{{- $own := printf "{cluster=%q}" (include "taffrail.cluster" .) }}
{{- $alerts := .Files.Get "files/alerts.yml" | fromYaml }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $_ := set . "expr" (regexReplaceAll `\b(taffrail_\w+|up)\b(\{job=[^}]*\})?` .expr (print "${1}" $own) | replace "}{" ",") }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "taffrail.name" . }}
  labels:
    {{- include "taffrail.labelsWith" (list . .Values.prometheusRule.labels) | nindent 4 }}
spec:
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
