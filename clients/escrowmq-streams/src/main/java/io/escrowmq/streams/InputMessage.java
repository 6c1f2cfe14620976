package io.escrowmq.streams;

import java.time.Instant;

/**
 * A message with its id and times. Topologies read this type through {@link Format#input}.
 *
 * @param id the id that the producer assigned, or empty if there is none
 * @param sent the send time; for a delayed or transactional message, the time of its delivery
 * @param arrived the time at which the broker stored the message
 */
public record InputMessage<V>(String id, Instant sent, Instant arrived, StreamMessage<V> message) {}
