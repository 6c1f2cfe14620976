/**
 * An MQTT client for tests and benchmarks. It sends nothing automatically, so that a test can omit
 * any step, and it shares no code with the server. Start at {@link MqttTestClient}; {@link
 * SequencePublisher} and {@link SequenceSubscriber} keep a session across any number of
 * connections.
 */
@NullMarked
package io.escrowmq.dev.mqtt;

import org.jspecify.annotations.NullMarked;
