{{/* Name of the Kafka gateways' StatefulSet and Service. That of a StatefulSet has at most 52 characters. */}}
{{- define "taffrail.kafkaName" -}}
{{ include "taffrail.name" . | trunc 46 | trimSuffix "-" }}-kafka
{{- end }}

{{- define "taffrail.kafkaSelector" -}}
app.kubernetes.io/name: taffrail
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: kafka-gateway
{{- end }}

{{- define "taffrail.kafkaReplicas" -}}
{{ .Values.kafkaGateway.replicas | default 2 }}
{{- end }}

{{/* Script that starts a gateway. A gateway sends all calls to the first of its brokers that works, so each list begins with
another one. The lists name pods, because two connections to the Service could lead to different brokers. */}}
{{- define "taffrail.kafkaScript" -}}
{{- $name := include "taffrail.name" . -}}
case $POD_NAME in
{{- range $gateway := until (include "taffrail.kafkaReplicas" . | int) }}
{{- $brokers := list }}
{{- range $step := until (min 3 $.Values.replicas | int) }}
{{- $brokers = append $brokers (printf "%s-%d.%s-nodes.%s.svc:9650" $name (mod (add $gateway $step) $.Values.replicas) $name $.Release.Namespace) }}
{{- end }}
  *-{{ $gateway }}) brokers={{ join "," $brokers }} ;;
{{- end }}
  *) echo "the other gateways do not know $POD_NAME: scale with the value kafkaGateway.replicas" >&2; exit 2 ;;
esac
exec taffrail kafka-gateway --bootstrap="$brokers" "$@"
{{- end }}

{{/* Fails if the gateways could not serve their clients, or would hold the key of the nodes. */}}
{{- define "taffrail.checkKafka" -}}
{{- $secret := .Values.kafkaGateway.tlsSecret -}}
{{- if and $secret (not (include "taffrail.tlsSecret" .)) -}}
{{- fail "kafkaGateway.tlsSecret makes Kafka's clients send tokens, but the nodes have no TLS and so check none. Set up tls, or remove kafkaGateway.tlsSecret" -}}
{{- else if and (not $secret) (include "taffrail.enforcesTls" .) -}}
{{- fail "the nodes enforce TLS, so Kafka's clients need TLS and tokens. Set kafkaGateway.tlsSecret to a Secret with a certificate for the gateways" -}}
{{- else if and $secret (eq $secret (include "taffrail.tlsSecret" .)) -}}
{{- fail "kafkaGateway.tlsSecret is the Secret of the nodes, whose key has all permissions. Give the gateways a certificate of their own" -}}
{{- end -}}
{{- with ((.Values.kafkaGateway.resources).limits).memory -}}
{{- if lt (include "taffrail.mebibytes" . | int64) 640 -}}
{{- fail (printf "kafkaGateway.resources.limits.memory is %s, but a gateway needs at least 640Mi: 256Mi of heap, as much direct memory, and Java itself" (toString .)) -}}
{{- end -}}
{{- end -}}
{{- end }}
