{{- if (.Values.console).enabled }}
{{- $name := printf "%s-console" (include "taffrail.name" .) }}
{{- $console := .Values.console }}
{{- $signIn := $console.tlsSecret }}
{{- if and $signIn (not (include "taffrail.tlsSecret" .)) }}
{{- fail "console.tlsSecret lets users sign in with tokens, but the nodes have no TLS and so check none. Set up tls, or remove console.tlsSecret and use kubectl port-forward" }}
{{- else if and (not $signIn) (include "taffrail.enforcesTls" .) }}
{{- fail "the nodes enforce TLS, so users of the console must sign in with their tokens. Set console.tlsSecret to a Secret with the certificate of its pages" }}
{{- else if and (not $signIn) $console.hosts }}
{{- fail "console.hosts needs console.tlsSecret: without it, only kubectl port-forward reaches the console" }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "taffrail.commandLabels" (list . "console") | nindent 4 }}
spec:
  replicas: 1 # sessions and the history of charts are in its memory
  selector:
    matchLabels:
      {{- include "taffrail.consoleSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "taffrail.commandLabels" (list . "console") | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      serviceAccountName: {{ include "taffrail.serviceAccount" . }}
      {{- include "taffrail.placement" . | nindent 6 }}
      containers:
        - name: console
          image: {{ include "taffrail.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - console
            - --bootstrap={{ include "taffrail.name" . }}:9650
            {{- if $console.readOnly }}
            - --read-only
            {{- end }}
            {{- if $signIn }}
            - --listen=0.0.0.0:9680
            - --https-cert=/etc/taffrail-console/tls.crt
            - --https-key=/etc/taffrail-console/tls.key
            - --tls-ca=/etc/taffrail-tls/ca.crt
            {{- range concat (list $name (printf "%s.%s.svc" $name .Release.Namespace)) ($console.hosts | default list) }}
            - {{ printf "--host=%s" . | quote }}
            {{- end }}
            {{- end }}
          env:
            - name: TAFFRAIL_JAVA_OPTS
              value: -XX:MaxRAMPercentage=60 -XX:+ExitOnOutOfMemoryError
          resources:
            {{- $console.resources | default (dict "requests" (dict "cpu" "100m" "memory" "512Mi") "limits" (dict "memory" "1Gi")) | toYaml | nindent 12 }}
          securityContext:
            {{- include "taffrail.containerSecurity" . | nindent 12 }}
          {{- if $signIn }}
          ports:
            - name: https
              containerPort: 9680
          readinessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
          {{- end }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            {{- if $signIn }}
            {{- include "taffrail.tlsMount" . | nindent 12 }}
            - name: https
              mountPath: /etc/taffrail-console
              readOnly: true
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if $signIn }}
        - name: tls
          secret:
            secretName: {{ include "taffrail.tlsSecret" . }}
            items: # not the key of the nodes, which has all permissions
              - {key: ca.crt, path: ca.crt}
        - name: https
          secret:
            secretName: {{ $signIn }}
        {{- end }}
{{- if $signIn }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "taffrail.commandLabels" (list . "console") | nindent 4 }}
spec:
  selector:
    {{- include "taffrail.consoleSelector" . | nindent 4 }}
  ports:
    - name: https
      port: 9680
      targetPort: https
      appProtocol: https
{{- end }}
{{- end }}
