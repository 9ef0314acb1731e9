{{- $name := include "taffrail.name" . }}
{{- $config := .Values.config | default dict }}
{{- /* All charts of a release share the object Release. Selectors cannot get a further label, because they never change. */}}
{{- if ne (.Release.taffrailChart | default .Template.BasePath) .Template.BasePath }}
{{- fail "this release has the chart taffrail twice, so the Service of each cluster would lead to the pods of both. Install each cluster as a release of its own" }}
{{- end }}
{{- $_ := set .Release "taffrailChart" .Template.BasePath }}
{{- $grace := index $config "api.stop.grace.ms" | default 10000 | toString | lower }}
{{- $unitMs := get (dict "s" 1000 "m" 60000 "min" 60000 "h" 3600000) (regexFind "[a-z]*$" $grace) | default 1 }}
{{- $stopSeconds := add .Values.preStopSleepSeconds (divf (mulf (regexReplaceAll " ?[a-z]*$" $grace "" | float64) $unitMs) 1000 | ceil) 5 }}
{{- if gt $stopSeconds (int64 .Values.terminationGracePeriodSeconds) }}
{{- fail (printf "terminationGracePeriodSeconds is %d, but a node may need %d s to stop: preStopSleepSeconds, api.stop.grace.ms, and 5 s to hand over and close its logs" (int64 .Values.terminationGracePeriodSeconds) $stopSeconds) }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $size := (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- if ne (include "taffrail.mebibytes" $size) (include "taffrail.mebibytes" $.Values.storage.size) }}
{{- fail (printf "storage.size is %s, but the StatefulSet has %s and cannot change: follow docs/reference/helm-chart.md#larger-volumes" $.Values.storage.size $size) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
  annotations:
    # tells the next upgrade whether it restarts the pods
    taffrail.io/pod-checksum: {{ include "taffrail.node" . | sha256sum | quote }}
spec:
  replicas: {{ .Values.replicas }}
  {{- with .Values.minReadySeconds }}
  minReadySeconds: {{ . }}
  {{- end }}
  serviceName: {{ $name }}-nodes
  # The controllers form their quorum when all of them run. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "taffrail.selector" . | nindent 6 }}
  template:
    {{- include "taffrail.node" . | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          {{- include "taffrail.selector" . | nindent 10 }}
        {{- with .Values.storage.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          - ReadWriteOnce
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
