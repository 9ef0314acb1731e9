{{- define "taffrail.checkScript" }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "taffrail.name" .) }}
{{- $restarts := ne (dig "metadata" "annotations" "taffrail.io/pod-checksum" "" $installed) (include "taffrail.node" . | sha256sum) }}
status=0
taffrail cluster check --nodes={{ .Values.replicas }} --controllers={{ .Values.controllers }}{{ if $restarts }} --restart{{ end }} || status=$?
# An image of an earlier version lacks that command.
[ $status != 2 ] || { taffrail cluster health && status=0; }
[ $status = 0 ] || echo 'The upgrade is refused, and nothing has changed. If it is the repair, add --no-hooks.'
exit $status
{{- end }}
{{- /* Tools that apply the output of `helm template` would run the check before the first installation too. */}}
{{- if and .Release.IsUpgrade (include "taffrail.unlessFalse" (list (.Values.upgradeCheck).enabled)) }}
{{- $name := include "taffrail.name" . }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $steps := dict "" 0 "accept" 1 "prefer" 2 "enforce" 3 }}
{{- $before := index .data "taffrail.yaml" | regexFind "(?m)^security.mode: .*" | trimPrefix "security.mode: " }}
{{- $after := empty (include "taffrail.tlsSecret" $) | ternary "" $.Values.tls.mode }}
{{- if and (gt (int $.Values.replicas) 1) (not (has (sub (get $steps $after) (get $steps $before) | int) (list -1 0 1))) }}
{{- fail (printf "TLS would go from %s to %s, and restarted nodes could not talk to the others. Upgrade once for each tls.mode: accept, prefer, enforce" ($before | default "off") ($after | default "off")) }}
{{- end }}
{{- end }}
{{- /* This upgrade may create another ServiceAccount, but only after the check. */}}
{{- $account := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "template" "spec" "serviceAccountName" "" }}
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
  {{- include "taffrail.commandPod" (dict "root" . "account" $account "script" (include "taffrail.checkScript" .)) | nindent 2 }}
{{- end }}
