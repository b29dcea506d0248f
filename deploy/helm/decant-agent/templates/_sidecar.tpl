{{/*
decant-agent.sidecar: the items to append to the lists of a pod's spec. deploy/agent/container has the same for
kustomize, and tests/package/agent compares the two.
*/}}
{{- define "decant-agent.sidecar" -}}
{{- $values := .values -}}
{{- $registry := ($values.global | default dict).imageRegistry | default $values.image.registry | trimSuffix "/" -}}
{{- $kubeletDir := clean $values.kubeletDir -}}
containers:
  # The agent has no probes, so that only the driver determines whether the pod is ready.
  - name: decant-node
    image: {{ printf "%s/decant-node:%s" $registry ($values.image.tag | default .version) | quote }}
    {{- with $values.image.pullPolicy }}
    imagePullPolicy: {{ . }}
    {{- end }}
    command: [decant-node]
    args:
      - --sidecar
      - --node-name=$(NODE_NAME)
      - --node-address=$(HOST_IP)
      - --listen=0.0.0.0:{{ get .ports "agent-port" }}
      - --tls-dir=/etc/decant/tls
      - {{ print "--kubelet-dir=" $kubeletDir | toJson }}
      {{- with get .ports "metrics-port" }}
      - --http=[::]:{{ . }}
      {{- end }}
      {{- range $values.extraArgs }}
      - {{ toJson . }}
      {{- end }}
    env:
      - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
      - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      {{- range $values.extraEnv }}
      - {{ toJson . }}
      {{- end }}
    resources: {{ $values.resources | default dict | toJson }}
    securityContext: {privileged: true, readOnlyRootFilesystem: true, runAsUser: 0, runAsNonRoot: false}
    volumeMounts:
      - {name: decant-tls, mountPath: /etc/decant/tls, readOnly: true}
      - {name: decant-kubelet, mountPath: {{ toJson $kubeletDir }}, mountPropagation: HostToContainer}
      - {name: decant-state, mountPath: /var/lib/decant}
volumes:
  # Decant's controller creates the Secret. It is optional so that the driver can start first.
  - name: decant-tls
    secret:
      secretName: decant-node-tls-{{ regexReplaceAll "[^a-z0-9]" (lower .bundle) "-" }}
      defaultMode: 0400
      optional: true
  - name: decant-kubelet
    hostPath: {path: {{ toJson $kubeletDir }}, type: Directory}
  - name: decant-state
    hostPath: {path: /var/lib/decant-bundles/{{ .driver }}, type: DirectoryOrCreate}
{{- with $values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end -}}
