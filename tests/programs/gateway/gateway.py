"""gateway.py HOST MODBUS_PORT MQTT_PORT: between a device and a broker, on pymodbus and paho-mqtt.

It reads the device's input register 0 twice a second, and publishes that as plant/reading. What
comes as plant/setpoint it writes to the holding register 0. It repeats nothing, and keeps no record
of what it has done."""

import queue
import sys
import time

import paho.mqtt.client as mqtt
from pymodbus.client import ModbusTcpClient

PERIOD_S = 0.5
PATIENCE_S = 600


def checked(answer):
    if answer.isError():
        sys.exit(f"the device: {answer}")
    return answer


def main(host, modbus_port, mqtt_port):
    device = ModbusTcpClient(host, int(modbus_port), timeout=PATIENCE_S, retries=0)
    setpoints = queue.SimpleQueue()
    broker = mqtt.Client("gateway")
    broker.on_connect = lambda *_: broker.subscribe("plant/setpoint", qos=1)
    broker.on_message = lambda _, __, message: setpoints.put(int(message.payload))
    broker.connect(host, int(mqtt_port), keepalive=PATIENCE_S)
    broker.loop_start()
    while True:
        reading = checked(device.read_input_registers(0, 1, slave=1)).registers[0]
        broker.publish("plant/reading", reading, qos=1)
        while not setpoints.empty():
            checked(device.write_register(0, setpoints.get(), slave=1))
        time.sleep(PERIOD_S)


if __name__ == "__main__":
    main(*sys.argv[1:])
