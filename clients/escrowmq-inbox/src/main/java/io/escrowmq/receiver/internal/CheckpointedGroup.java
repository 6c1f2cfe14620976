package io.escrowmq.receiver.internal;

import io.escrowmq.light.EscrowClient;
import java.util.List;
import java.util.function.Supplier;

/**
 * A group with checkpoints, as its brokers know it.
 *
 * @param application empty if the application has no name
 */
public record CheckpointedGroup(
    Supplier<EscrowClient> client, String application, String name, List<String> topics) {}
