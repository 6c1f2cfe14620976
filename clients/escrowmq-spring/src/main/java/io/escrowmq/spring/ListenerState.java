package io.escrowmq.spring;

import java.util.List;

/**
 * The current state of a listener or a saga step.
 *
 * @param group the group on the brokers, which is the first of any {@link
 *     EscrowListener#formerGroups}
 * @param method describes the listener method
 * @param trouble the reason why the listener receives nothing although it should; empty if it is
 *     healthy
 * @param waiting the reason why the listener waits for a dependency, after an exception of {@link
 *     EscrowListener#pauseOn}; otherwise empty
 */
public record ListenerState(
    String group,
    List<String> topics,
    String method,
    boolean paused,
    String trouble,
    String waiting) {}
