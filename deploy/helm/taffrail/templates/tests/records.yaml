{{- $topic := "helm-test" }}
{{- $steps := list
  (list "create" "topic" "create" $topic "--partitions=1" "--if-not-exists")
  (list "produce" "produce" $topic "--message=hello")
  (list "consume" "consume" $topic "--max-records=1")
  (list "delete" "topic" "delete" $topic) }}
# Creates a topic, appends a record, reads it back, and deletes the topic. Each step is a container of its own, so
# that the status of the pod shows which one failed.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "taffrail.name" . }}-test
  labels:
    app.kubernetes.io/name: taffrail
    app.kubernetes.io/instance: {{ .Release.Name }}
    app.kubernetes.io/component: test
    {{- include "taffrail.release" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels:
        app.kubernetes.io/name: taffrail
        app.kubernetes.io/instance: {{ .Release.Name }}
        app.kubernetes.io/component: test
    spec:
      restartPolicy: Never
      serviceAccountName: {{ include "taffrail.name" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        {{- include "taffrail.podSecurity" . | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      {{- range $i, $step := $steps }}
      {{- if eq $i 0 }}
      initContainers:
      {{- else if eq $i 3 }}
      containers:
      {{- end }}
        - name: {{ first $step }}
          image: {{ include "taffrail.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args:
            {{- rest $step | toYaml | nindent 12 }}
          env:
            - name: TAFFRAIL_BOOTSTRAP
              value: {{ include "taffrail.name" $ }}:9650
            {{- if $.Values.tls.secret }}{{ include "taffrail.tlsEnv" $ | nindent 12 }}{{ end }}
          securityContext:
            {{- include "taffrail.containerSecurity" $ | nindent 12 }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            {{- if $.Values.tls.secret }}{{ include "taffrail.tlsMount" $ | nindent 12 }}{{ end }}
      {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if $.Values.tls.secret }}{{ include "taffrail.tlsVolume" $ | nindent 8 }}{{ end }}
