"""Runs the pods of an API server as local processes, in place of a kubelet and a container engine.

A volume is a folder, and a pod's address is 10.1.0.ORDINAL. Commands, variables and probes are the real ones.
"""

import base64
import json
import os
import re
import subprocess
import time
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

Json = dict[str, Any]

API = "http://127.0.0.1:8001/api/v1/namespaces/default"
INTERVAL_SECONDS = 0.3
ORDINAL = "apps.kubernetes.io/pod-index"


def get(path: str) -> Json:
    with urlopen(f"{API}/{path}", timeout=60) as response:
        return dict(json.load(response))


def set_status(path: str, status: Json) -> None:
    body = json.dumps({"status": status}).encode()
    headers = {"Content-Type": "application/merge-patch+json"}
    urlopen(Request(f"{API}/{path}/status", body, headers, method="PATCH"), timeout=60).close()


def folder_of(volume: Json) -> Path:
    if "secret" in volume:
        source = get("secrets/" + volume["secret"]["secretName"])
    else:
        source = get("persistentvolumeclaims/" + volume["persistentVolumeClaim"]["claimName"])
    folder = Path("volumes", source["metadata"]["uid"]).absolute()
    if not folder.exists():
        folder.mkdir(parents=True)
        for name, content in source.get("data", {}).items():
            (folder / name).write_bytes(base64.b64decode(content))
    return folder


class Pod:
    def __init__(self, pod: Json) -> None:
        self.name = pod["metadata"]["name"]
        self.is_job = pod["spec"]["restartPolicy"] == "Never"
        [self.container] = pod["spec"]["containers"]
        self.address = "10.1.0." + pod["metadata"]["labels"].get(ORDINAL, "100")
        self.reported: Json = {}

        folders = {volume["name"]: folder_of(volume) for volume in pod["spec"]["volumes"]}
        self.mounts = {mount["mountPath"]: folders[mount["name"]] for mount in self.container["volumeMounts"]}
        self.variables = {"PATH": os.environ["PATH"]}
        self.read_variables(pod["metadata"])

        command = [self.expand(word) for word in self.container["command"] + self.container.get("args", [])]
        with Path(f"{self.name}.log").open("a") as log:
            self.process = subprocess.Popen(command, env=self.variables, stdout=log, stderr=log)

    def read_variables(self, metadata: Json) -> None:
        fields = {f"metadata.labels['{name}']": value for name, value in metadata["labels"].items()}
        fields["metadata.namespace"] = metadata["namespace"]
        for source in self.container.get("envFrom", []):
            self.variables |= get("configmaps/" + source["configMapRef"]["name"])["data"]
        for variable in self.container["env"]:
            value = variable.get("value") or fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
            self.variables[variable["name"]] = self.expand(value)

    def expand(self, text: str) -> str:
        for mount, folder in self.mounts.items():
            text = text.replace(mount, str(folder))
        text = text.replace("0.0.0.0", self.address)
        return re.sub(r"\$\((\w+)\)", lambda found: self.variables.get(found[1], found[0]), text)

    def passes(self, probe: str) -> bool:
        if probe not in self.container:
            return True
        target = self.container[probe]["httpGet"]
        [port] = [port["containerPort"] for port in self.container["ports"] if port["name"] == target["port"]]
        try:
            urlopen(f"http://{self.address}:{port}{target['path']}", timeout=5).close()
        except OSError:
            return False
        return True

    def report(self) -> None:
        code = self.process.poll()
        has_succeeded = self.is_job and code == 0
        if code is not None and not has_succeeded:
            # A restart would hide the fault.
            raise SystemExit(f"{self.name} ended with status {code}")
        is_ready = code is None and self.passes("livenessProbe") and self.passes("readinessProbe")
        ready = {"type": "Ready", "status": str(is_ready)}
        status = {"phase": "Succeeded" if has_succeeded else "Running", "conditions": [ready]}
        if status != self.reported:
            set_status(f"pods/{self.name}", status)
            self.reported = status

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


def reconcile(running: dict[str, Pod]) -> None:
    for claim in get("persistentvolumeclaims")["items"]:
        if claim["status"]["phase"] == "Pending":
            set_status("persistentvolumeclaims/" + claim["metadata"]["name"], {"phase": "Bound"})

    pods = {pod["metadata"]["uid"]: pod for pod in get("pods")["items"]}
    for uid in running.keys() - pods.keys():
        running.pop(uid).stop()
    for uid, pod in pods.items():
        if uid not in running:
            running[uid] = Pod(pod)
        running[uid].report()


def main() -> None:
    running: dict[str, Pod] = {}
    while True:
        # An object may have just been deleted, or not been created yet.
        with suppress(HTTPError):
            reconcile(running)
        time.sleep(INTERVAL_SECONDS)


if __name__ == "__main__":
    main()
