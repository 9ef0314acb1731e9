{{- if include "taffrail.unlessFalse" (list (.Values.podDisruptionBudget).enabled) }}
{{- $budget := .Values.podDisruptionBudget | default dict }}
# Drains of machines take one node at a time, and wait until it is in sync again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "taffrail.name" . }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ dig "maxUnavailable" 1 $budget }}
  {{- with $budget.unhealthyPodEvictionPolicy }}
  unhealthyPodEvictionPolicy: {{ . }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "taffrail.selector" . | nindent 6 }}
{{- end }}
