package io.escrowmq.spi.protocol.cluster;

import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * The shards of a topic.
 *
 * @param readShards the shards with readable queues
 * @param partitionKey finds the key that chooses a message's queue in the text of the message's
 *     properties
 */
public record TopicPlacement(
    TopicLayout layout, Set<Integer> readShards, Function<String, Optional<String>> partitionKey) {}
