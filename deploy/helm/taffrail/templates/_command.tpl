{{/* Labels of the objects that run commands. Takes the context and the component. The NetworkPolicy admits them, and no
Service selects them. */}}
{{- define "taffrail.commandLabels" -}}
app.kubernetes.io/name: taffrail
app.kubernetes.io/instance: {{ (index . 0).Release.Name }}
app.kubernetes.io/component: {{ index . 1 }}
{{ include "taffrail.release" (index . 0) }}
{{- end }}

{{/* The same for pods that keep running. With the chart's version, each new one would restart them. */}}
{{- define "taffrail.lastingLabels" -}}
{{ omit (include "taffrail.commandLabels" . | fromYaml) "helm.sh/chart" | toYaml }}
{{- end }}

{{/* Spec of a pod that runs commands. Takes a dict with root, the context; script, for sh; and optionally
account; files, the name of a ConfigMap for /etc/taffrail; optionalFiles, those of further ones; early, if the pod may run before its volumes exist;
passwords, for those of the users in /etc/taffrail-users; and plaintext, if the nodes have no TLS yet. */}}
{{- define "taffrail.commandPod" -}}
{{- $root := .root -}}
{{- /* With `accept`, nodes that have not restarted yet serve no TLS, and the Secret may not exist. */ -}}
{{- $tls := and (include "taffrail.tlsSecret" $root) (ne $root.Values.tls.mode "accept") (not .plaintext) -}}
restartPolicy: Never
automountServiceAccountToken: false
serviceAccountName: {{ .account | default (include "taffrail.serviceAccount" $root) }}
{{ include "taffrail.placement" $root }}
containers:
  - name: taffrail
    image: {{ include "taffrail.image" $root }}
    imagePullPolicy: {{ $root.Values.image.pullPolicy }}
    command:
      - /bin/sh
      - -ec
      - |
        {{- .script | trim | nindent 8 }}
    env:
      - name: TAFFRAIL_BOOTSTRAP
        value: {{ include "taffrail.name" $root }}:9650
      {{- if $tls }}{{ include "taffrail.tlsEnv" $root | nindent 6 }}{{ end }}
    resources:
      {{- ($root.Values.hooks).resources | default (dict "requests" (dict "cpu" "100m" "memory" "256Mi") "limits" (dict "memory" "512Mi")) | toYaml | nindent 6 }}
    securityContext:
      {{- include "taffrail.containerSecurity" $root | nindent 6 }}
    volumeMounts:
      - name: tmp
        mountPath: /tmp
      {{- if .files }}
      - name: files
        mountPath: /etc/taffrail
        readOnly: true
      {{- end }}
      {{- if .passwords }}
      - name: passwords
        mountPath: /etc/taffrail-users
        readOnly: true
      {{- end }}
      {{- if $tls }}{{ include "taffrail.tlsMount" $root | nindent 6 }}{{ end }}
volumes:
  - name: tmp
    emptyDir: {}
  {{- with .files }}
  - name: files
    projected:
      sources:
        - configMap: {name: {{ . }}, optional: {{ not (empty $.early) }}}
        {{- range $.optionalFiles }}
        - configMap: {name: {{ . }}, optional: true}
        {{- end }}
  {{- end }}
  {{- with .passwords }}
  - name: passwords
    projected:
      sources:
        {{- range $user := . }}
        - secret:
            name: {{ $user.secret | quote }}
            items:
              - {key: {{ $user.key | default "password" | quote }}, path: {{ $user.name | quote }}}
            optional: true # so that the command names the user, where the pod would wait without a word
        {{- with $user.oldSecret }}
        - secret:
            name: {{ quote . }}
            items:
              - {key: {{ $user.key | default "password" | quote }}, path: {{ print "_old/" $user.name | quote }}}
            optional: true
        {{- end }}
        {{- end }}
  {{- end }}
  {{- if $tls }}{{ include "taffrail.tlsVolume" (list $root (not (empty .early))) | nindent 2 }}{{ end }}
{{- end }}
