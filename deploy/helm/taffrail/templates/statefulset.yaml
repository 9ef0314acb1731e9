{{- $name := include "taffrail.name" . }}
{{- $config := .Values.config | default dict }}
{{- $https := eq (toString (index $config "http.metrics.protected")) "true" }}
{{- $stopSeconds := add .Values.preStopSleepSeconds (divf (index $config "api.stop.grace.ms" | default 10000 | float64) 1000 | ceil) 5 }}
{{- if gt $stopSeconds (int64 .Values.terminationGracePeriodSeconds) }}
{{- fail (printf "terminationGracePeriodSeconds is %d, but a node may need %d s to stop: preStopSleepSeconds, api.stop.grace.ms, and 5 s to hand over and close its logs" (int64 .Values.terminationGracePeriodSeconds) $stopSeconds) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # The controllers form their quorum when all of them run. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "taffrail.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "taffrail.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # restarts the pods when the configuration changes
        taffrail.io/config-checksum: {{ include (print $.Template.BasePath "/configmap.yaml") . | regexFind "(?s)\ndata:.*" | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ hasKey $config "jwt.fetch.token.file" }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- include "taffrail.podSecurity" . | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.topologySpread.host }}
          labelSelector:
            matchLabels:
              {{- include "taffrail.selector" . | nindent 14 }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.topologySpread.zone }}
          labelSelector:
            matchLabels:
              {{- include "taffrail.selector" . | nindent 14 }}
      containers:
        - name: taffrail
          image: {{ include "taffrail.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - server
            - --config=/etc/taffrail/taffrail.yaml
            # The same value as in the environment. An empty variable would mean node 0, but an empty option is an error:
            # so a Kubernetes that does not set the label cannot start several nodes with the same id.
            - --set=node.id=$(TAFFRAIL_NODE_ID)
          env:
            - name: TAFFRAIL_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            # Set by Kubernetes 1.35 and newer. Earlier versions leave it empty, so replicas are not spread over zones.
            - name: TAFFRAIL_RACK
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: TAFFRAIL_API_ADVERTISED
              value: $(POD_NAME).{{ $name }}-nodes.$(POD_NAMESPACE).svc:9650
            {{- if $.Values.tls.secret }}{{ include "taffrail.tlsEnv" $ | nindent 12 }}{{ end }}
            {{- with include "taffrail.javaOptions" . }}
            - name: TAFFRAIL_JAVA_OPTS
              value: {{ . | quote }}
            {{- end }}
          ports:
            - name: api
              containerPort: 9650
            - name: raft
              containerPort: 9651
            - name: http
              containerPort: 9652
          # The node answers as soon as it has read the controllers' log, and opens its own logs afterwards.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
              {{- if $https }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 900
          # Says only that the process answers: a node that verifies its logs after a crash is alive.
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
              {{- if $https }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          # A node becomes ready when all its replicas are in sync, so a rolling update waits for that.
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              {{- if $https }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          {{- if and .Values.preStopSleepSeconds (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
          lifecycle:
            preStop:
              sleep:
                seconds: {{ .Values.preStopSleepSeconds }}
          {{- end }}
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "taffrail.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/taffrail
            - name: config
              mountPath: /etc/taffrail
              readOnly: true
            - name: tmp
              mountPath: /tmp
            {{- if $.Values.tls.secret }}{{ include "taffrail.tlsMount" $ | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap:
            name: {{ $name }}
        - name: tmp
          emptyDir: {}
        {{- if $.Values.tls.secret }}{{ include "taffrail.tlsVolume" $ | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "taffrail.selector" . | nindent 10 }}
      spec:
        accessModes:
          - ReadWriteOnce
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
