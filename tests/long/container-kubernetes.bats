#!/usr/bin/env bats
# The Kubernetes manifest.  A real API server and its controllers create the pods, and podman runs them in place of a kubelet.
# shellcheck disable=SC2016,SC2154 # containers expand their own variables, and suite.bash sets ours
# bats file_tags=tool:faultline-host,tier:long,unsanitized
# inputs: all

load container/suite.bash

kubectl() { inside "$conda/kubectl" --cache-dir "$sandbox/kubectl" "$@"; }

serve() { inside "$conda/$1" "${@:2}" &>"$1.log" 3>&- & }

# The sandbox has its own network, so the servers can use their default ports.
setup_file() {
	suite_start kube-apiserver
	[ -z "$obstacle" ] || return 0
	export KUBECONFIG=$PWD/kubeconfig
	openssl genrsa -out accounts.key 2048
	echo test,admin,admin,system:masters >tokens
	kubectl config set-cluster test --server https://127.0.0.1:6443 --certificate-authority api/apiserver.crt
	kubectl config set-credentials admin --token test
	kubectl config set-context test --cluster test --user admin --namespace store
	kubectl config use-context test
	serve etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
	serve kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir api --token-auth-file tokens \
		--bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24 \
		--service-account-issuer test --service-account-key-file accounts.key --service-account-signing-key-file accounts.key
	patience=180 eventually kubectl get --raw /readyz &>/dev/null || fail "$(tail kube-apiserver.log)"
	serve kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
		--controllers statefulset,serviceaccount,disruption
	kubectl create namespace store
	kubectl label namespace store pod-security.kubernetes.io/{enforce,warn}=restricted
	eventually kubectl get serviceaccount default
	podman network create pods
}

# project_secret POD_FILE: writes the Secret's volume as a kubelet does, with symbolic links, the mode and the pod's fsGroup.
project_secret() {
	local secret mode group key path
	install -d projected/..data
	while read -r secret mode group key path; do
		kubectl get secret "$secret" -o json | jq -ej --arg key "$key" '.data[$key] | strings | @base64d' >item
		install -m "$(printf %o "$mode")" -g "$group" item "projected/..data/$path"
		ln -s "..data/$path" projected
	done < <(jq -r '.spec.securityContext.fsGroup as $group | .spec.volumes[].secret | objects |
		[.secretName, .defaultMode, $group] + (.items[] | [.key, .path]) | @tsv' "$1")
}

# start_pod N [FILTER]: runs the pod that the controller has created, under the name that the headless Service would give it.
# Unlike a kubelet, podman would publish the ports, and share each emptyDir with the other pods.
start_pod() {
	local name
	name=$(kubectl get pod "faultline-$1" -o 'jsonpath={.spec.hostname}.{.spec.subdomain}')
	kubectl get pod "faultline-$1" -o json >pod.json
	[ -d projected ] || project_secret pod.json
	jq --arg path "$PWD/projected" --arg n "$1" '(.spec.volumes[] | select(.secret)) |= {name, hostPath: {$path}} |
		(.spec.volumes[], .spec.containers[].volumeMounts[]).name += $n | del(.spec.containers[].ports) | '"${2:-.}" pod.json >pod.yaml
	podman kube play --network "pods:alias=$name" pod.yaml
}

# probe N KIND: sends the request of that probe.
probe() {
	http_get "faultline-$1-host" "$(kubectl get pod "faultline-$1" -o json | jq -r ".spec.containers[0].$2Probe.httpGet | \"\(.port)\(.path)\"")"
}

redis() { redis_tls cluster/clients/shop "faultline-$1-host" "${@:2}"; }

assert_all_pods_have_the_write() {
	for n in 0 1 2; do
		eventually probe $n readiness
		assert_equal "$(redis $n get greeting)" hello
	done
}

@test "the API server accepts the manifest under the Pod Security level restricted" {
	kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f lib/share/container/kubernetes.yaml
	sed /allowPrivilegeEscalation/d lib/share/container/kubernetes.yaml >lax.yaml
	run ! kubectl apply --dry-run=server --warnings-as-errors -f lax.yaml
	assert_output --partial 'violate PodSecurity'
}

@test "the controller creates all pods although none is ready, and the budget and the Services select them" {
	documented 'kubectl apply'
	eventually kubectl get pod/faultline-{0,1,2} pvc/data-faultline-{0,1,2}
	kubectl wait --timeout "${patience}s" --for 'jsonpath={.status.desiredHealthy}=2' pdb/faultline
	selector=$(kubectl get service faultline -o json |
		jq -er '.spec | select(.clusterIP == "None" and .publishNotReadyAddresses).selector | to_entries[] | "\(.key)=\(.value)"')
	assert_equal "$(kubectl get pods -l "$selector" -o name | wc -l)" 3
	assert_equal "$(kubectl get service faultline-clients -o json |
		jq -er '.spec | select(.publishNotReadyAddresses | not).selector | to_entries[] | "\(.key)=\(.value)"')" "$selector"
}

@test "the Secret has the three keys of the hosts, and no key of an authority" {
	kubectl get secret faultline-certs -o json | jq -r '.data[] | @base64d' >contents
	assert_equal "$(grep -c 'BEGIN PRIVATE KEY' contents)" 3
	run -1 grep -xFf <(grep -hv ^- cluster/{hosts,clients}.key) contents
}

@test "a pod alone is live but not ready" {
	start_pod 0
	eventually probe 0 startup
	probe 0 liveness
	run ! probe 0 readiness
	assert_output --partial 503
}

@test "three pods become ready, and serve Redis clients and metrics" {
	start_pod 1
	start_pod 2
	eventually redis 0 set greeting hello
	assert_all_pods_have_the_write
	http_get faultline-1-host 7002/metrics | grep ^faultline_certificate_expiry
	podman exec faultline-1-host faultline-host backup
}

@test "a pod with a new volume and address rejoins" {
	podman exec faultline-0-host kv wait caught-up
	podman pod rm --force faultline-1
	podman volume rm data-faultline-1
	start_pod 1
	assert_all_pods_have_the_write
}

@test "pods with an idle command restore a backup" {
	podman exec faultline-0-host kv -s unix:/run/faultline/control backup - >saved
	redis 0 set greeting changed
	podman pod rm --all --force
	for n in 0 1 2; do
		start_pod $n '.spec.containers[0].command = ["sleep", "infinity"]'
		podman exec -i faultline-$n-host faultline-host restore - <saved
	done
	podman pod rm --all --force --time 0
	for n in 0 1 2; do start_pod $n; done
	assert_all_pods_have_the_write
}
