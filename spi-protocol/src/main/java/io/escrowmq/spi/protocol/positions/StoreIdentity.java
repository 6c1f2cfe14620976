package io.escrowmq.spi.protocol.positions;

/**
 * Identifies a broker's store. The ids survive a restore, a change of the engine and a renaming.
 *
 * @param incarnation see {@link PositionServices#incarnation}
 */
public record StoreIdentity(String clusterId, String shardId, String incarnation) {}
