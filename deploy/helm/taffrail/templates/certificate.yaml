{{- if (.Values.tls.issuer).name }}
{{- $name := include "taffrail.name" . }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "taffrail.name" . }}
  labels:
    {{- include "taffrail.labels" . | nindent 4 }}
spec:
  secretName: {{ include "taffrail.tlsSecret" . }}
  commonName: {{ include "taffrail.tlsPrincipal" . | trimPrefix "cert:" | quote }}
  dnsNames:
    - localhost
    - {{ $name }}
    - {{ $name }}.{{ .Release.Namespace }}
    - {{ $name }}.{{ .Release.Namespace }}.svc
    - {{ $name }}.{{ .Release.Namespace }}.svc.cluster.local
    - "*.{{ $name }}-nodes.{{ .Release.Namespace }}.svc"
    {{- with .Values.tls.dnsNames }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  usages:
    - digital signature
    - server auth
    - client auth
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  issuerRef:
    {{- toYaml .Values.tls.issuer | nindent 4 }}
{{- end }}
