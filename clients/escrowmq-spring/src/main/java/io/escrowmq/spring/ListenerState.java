package io.escrowmq.spring;

import java.util.List;

/**
 * A listener as it is at the moment.
 *
 * @param method which method it is
 * @param trouble why it receives nothing although it should; empty if all is well
 */
public record ListenerState(
    String group, List<String> topics, String method, boolean paused, String trouble) {}
