package io.escrowmq.broker.runtime;

/** The key of a consumer group's state for one topic. */
public record GroupTopic(String group, String topic) {}
