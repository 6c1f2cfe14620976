package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.DeviceTopics;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.storage.TimeSource;

/** What all connections of a listener share. */
record MqttNode(
    MqttSettings settings,
    TimeSource time,
    DeviceTopics topics,
    Admission admission,
    PeerFaults faults,
    TrafficMetrics traffic) {}
