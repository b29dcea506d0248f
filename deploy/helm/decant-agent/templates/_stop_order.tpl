{{/* Two ways to keep the plugin running until the agent has unmounted its volumes through the plugin's socket. */}}

{{/* The kubelet stops a native sidecar after all ordinary containers have exited. */}}
{{- define "decant-agent.makePluginNativeSidecar" -}}
{{- $pod := .object.spec.template.spec -}}
{{- $name := .plugin -}}
{{- $where := printf "container %s of DaemonSet %s" $name .object.metadata.name -}}
{{- $others := list -}}
{{- $found := false -}}
{{- range $pod.initContainers -}}
  {{- if and (eq .name $name) (eq (toString .restartPolicy) "Always") }}{{ $found = true }}{{ end -}}
{{- end -}}
{{- range $pod.containers -}}
  {{- if ne .name $name }}{{ $others = append $others . }}
  {{- else -}}
    {{- if .startupProbe -}}
      {{- fail (printf "decant-agent: %s has a startupProbe. In a native sidecar, that keeps the other containers from starting, including one that answers the probe. Replace \"plugin\" with \"preStop\" true." $where) -}}
    {{- end -}}
    {{- $found = true -}}
    {{- $_ := set $pod "initContainers" (append ($pod.initContainers | default list) (set . "restartPolicy" "Always")) -}}
  {{- end -}}
{{- end -}}
{{- if not $found }}{{ fail (printf "decant-agent: there is no %s. Set \"plugin\" to the container that serves the CSI socket." $where) }}{{ end -}}
{{- $_ := set $pod "containers" $others -}}
{{- end -}}

{{/* The kubelet itself sleeps, so the images need no shell. The agent waits at most 20 seconds for its driver. */}}
{{- define "decant-agent.addPreStopHooks" -}}
{{- $daemonSet := .object.metadata.name -}}
{{- range .object.spec.template.spec.containers -}}
  {{- $lifecycle := .lifecycle | default dict -}}
  {{- if $lifecycle.preStop -}}
    {{- fail (printf "decant-agent: container %s of DaemonSet %s already has a preStop hook. Remove it, or replace \"preStop\" with \"plugin\"." .name $daemonSet) -}}
  {{- end -}}
  {{- $_ := set . "lifecycle" (set $lifecycle "preStop" (dict "sleep" (dict "seconds" 25))) -}}
{{- end -}}
{{- end -}}
