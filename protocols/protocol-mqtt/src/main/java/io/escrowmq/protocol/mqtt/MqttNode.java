package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.DeviceTopics;
import io.escrowmq.protocol.net.Counters;
import io.escrowmq.protocol.net.OpenRequests;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What all connections of a listener share.
 *
 * @param requests messages that are not answered
 * @param unsent bytes that clients have not taken
 */
record MqttNode(
    MqttSettings settings,
    TimeSource time,
    DeviceTopics topics,
    Admission admission,
    PeerFaults faults,
    OpenRequests requests,
    AtomicLong unsent,
    Counters<Event> counters) {

  /** What is counted. */
  enum Event {
    CONNECTIONS_MALFORMED_CLOSED,
    CONNECTIONS_IDLE_CLOSED,
    CONNECTIONS_UNREAD_CLOSED,
    LOGINS_REFUSED,
    MESSAGES_REFUSED
  }
}
