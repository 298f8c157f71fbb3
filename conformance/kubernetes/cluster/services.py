"""Stands in for kube-proxy: services.py STATE_DIRECTORY API_PORT

Listens on the TCP ports of each cluster IP, and forwards each connection to a ready endpoint.
Pods reach the API server in this way.
"""

import asyncio
import functools
import json
import pathlib
import random
import ssl
import sys
import urllib.request

STATE = pathlib.Path(sys.argv[1])
API_PORT = int(sys.argv[2])
TLS = ssl.create_default_context(cafile=STATE / "cert.pem")
TOKEN = (STATE / "tokens").read_text().split(",")[0]

# The namespace, name and port name of the Service at each (IP address, port).
services = {}


def list_objects(path):
    url = f"https://127.0.0.1:{API_PORT}/{path}"
    request = urllib.request.Request(url, headers={"Authorization": "Bearer " + TOKEN})
    with urllib.request.urlopen(request, context=TLS, timeout=30) as response:
        return json.load(response)["items"]


def ready_endpoints(namespace, name, port_name):
    if (namespace, name) == ("default", "kubernetes"):
        return [("127.0.0.1", API_PORT)]

    path = f"apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
    found = []
    for endpoint_slice in list_objects(f"{path}?labelSelector=kubernetes.io/service-name={name}"):
        ports = [port["port"] for port in endpoint_slice["ports"] or [] if port["name"] == port_name]
        for endpoint in endpoint_slice["endpoints"] or []:
            if endpoint["conditions"]["ready"]:
                found += [(endpoint["addresses"][0], port) for port in ports]
    return found


async def copy(reader, writer):
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    finally:
        writer.close()


async def forward(address, client_reader, client_writer):
    try:
        endpoints = await asyncio.to_thread(ready_endpoints, *services[address])
        if endpoints:
            server_reader, server_writer = await asyncio.open_connection(*random.choice(endpoints))
            await asyncio.gather(copy(client_reader, server_writer), copy(server_reader, client_writer))
    except OSError:
        pass  # the client sees a closed connection, and retries
    finally:
        client_writer.close()


async def listen_for_new_services():
    for service in await asyncio.to_thread(list_objects, "api/v1/services"):
        cluster_ip = service["spec"].get("clusterIP", "None")
        if cluster_ip == "None":
            continue
        for port in service["spec"].get("ports", []):
            address = (cluster_ip, port["port"])
            if address not in services:
                await asyncio.start_server(functools.partial(forward, address), *address)
            services[address] = (service["metadata"]["namespace"], service["metadata"]["name"], port.get("name", ""))


async def main():
    while True:
        try:
            await listen_for_new_services()
        except OSError as error:
            print(error, flush=True)
        await asyncio.sleep(2)


asyncio.run(main())
