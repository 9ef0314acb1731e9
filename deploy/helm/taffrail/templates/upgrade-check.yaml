{{- define "taffrail.tlsMode" -}}
{{ empty (include "taffrail.tlsSecret" .) | ternary "off" .Values.tls.mode }}
{{- end }}
{{- /* Modes of TLS from which one upgrade leads to that of the values, separated by "|". */}}
{{- define "taffrail.tlsModesBefore" -}}
{{- $near := dict "off" "off|accept" "accept" "off|accept|prefer" "prefer" "accept|prefer|enforce" "enforce" "prefer|enforce" -}}
{{ gt (int .Values.replicas) 1 | ternary (include "taffrail.tlsMode" . | get $near) "off|accept|prefer|enforce" }}
{{- end }}
{{- define "taffrail.tlsRefusal" -}}
TLS would go from {{ index . 1 }} to {{ include "taffrail.tlsMode" (index . 0) }}, and restarted nodes could not talk to the others. Upgrade once for each tls.mode: accept, prefer, enforce
{{- end }}
{{- define "taffrail.checkScript" }}
{{- $checksum := include "taffrail.node" . | sha256sum }}
{{- $restart := " $restart" }}
{{- $skip := "set upgradeCheck.enabled=false" }}
{{- if (.Values.upgradeCheck).preSync }}
[ -f /etc/taffrail/state ] || { echo 'There is no earlier sync, so nothing is checked.'; exit; }
read -r tls size pods </etc/taffrail/state
case $tls in
  {{ include "taffrail.tlsModesBefore" . }}) ;;
  *) echo "{{ include "taffrail.tlsRefusal" (list . "$tls") }}"; exit 1 ;;
esac
[ "$size" = {{ include "taffrail.mebibytes" .Values.storage.size }} ] ||
  { echo "storage.size is {{ .Values.storage.size }}, but the StatefulSet has ${size}Mi and cannot change: follow docs/reference/helm-chart.md#larger-volumes"; exit 1; }
[ "$pods" = {{ $checksum }} ] || restart=--restart
{{- else }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "taffrail.name" .) }}
{{- $restart = ne (dig "metadata" "annotations" "taffrail.io/pod-checksum" "" $installed) $checksum | ternary " --restart" "" }}
{{- $skip = "add --no-hooks" }}
{{- end }}
status=0
taffrail cluster check --nodes={{ .Values.replicas }} --controllers={{ .Values.controllers }}{{ $restart }} || status=$?
[ $status = 0 ] || echo 'The upgrade is refused, and nothing has changed. If it is the repair, {{ $skip }}.'
exit $status
{{- end }}
{{- $name := include "taffrail.name" . }}
{{- $preSync := (.Values.upgradeCheck).preSync }}
{{- if $preSync }}
# What the check before the next sync compares with, because `helm template` cannot look into the cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-synced
  labels:
    {{- include "taffrail.commandLabels" (list . "check") | nindent 4 }}
data:
  state: |
    {{ include "taffrail.tlsMode" . }} {{ include "taffrail.mebibytes" .Values.storage.size }} {{ include "taffrail.node" . | sha256sum }}
---
{{- end }}
{{- if and (or .Release.IsUpgrade $preSync) (include "taffrail.unlessFalse" (list (.Values.upgradeCheck).enabled)) }}
{{- $before := "" }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $before = index .data "taffrail.yaml" | regexFind "(?m)^security.mode: .*" | trimPrefix "security.mode: " | default "off" }}
{{- if not (include "taffrail.tlsModesBefore" $ | splitList "|" | has $before) }}
{{- fail (include "taffrail.tlsRefusal" (list $ $before)) }}
{{- end }}
{{- end }}
{{- /* This upgrade may create another ServiceAccount, but only after the check. */}}
{{- $account := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "template" "spec" "serviceAccountName" "" }}
{{- $pod := dict "root" . "account" $account "plaintext" (eq $before "off") "script" (include "taffrail.checkScript" .) }}
{{- if $preSync }}
{{- $pod = merge $pod (dict "account" "default" "files" (printf "%s-synced" $name) "early" true) }}
{{- end }}
# An update ignores the PodDisruptionBudget, and stops healthy pods while another one is down.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-check
  labels:
    {{- include "taffrail.commandLabels" (list . "check") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed,hook-succeeded
    {{- with (.Values.hooks).podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  activeDeadlineSeconds: 240
  {{- include "taffrail.commandPod" $pod | nindent 2 }}
{{- end }}
