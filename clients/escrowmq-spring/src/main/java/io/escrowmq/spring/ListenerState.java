package io.escrowmq.spring;

import java.util.List;

/**
 * The current state of a listener.
 *
 * @param group the group on the brokers, which is the first of any {@link
 *     EscrowListener#formerGroups}
 * @param method describes the listener method
 * @param trouble the reason why the listener receives nothing although it should; empty if it is
 *     healthy
 */
public record ListenerState(
    String group, List<String> topics, String method, boolean paused, String trouble) {}
