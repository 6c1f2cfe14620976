package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.DeviceTopics;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;

/** The settings and services that all connections of an MQTT listener share. */
record MqttContext(
    MqttSettings settings,
    TimeSource time,
    DeviceTopics topics,
    MqttAuthenticator mqttAuthenticator,
    PeerFaultLog faults,
    TrafficMetrics traffic,
    PublishLingerPolicy linger,
    Optional<DeviceCluster> cluster) {}
