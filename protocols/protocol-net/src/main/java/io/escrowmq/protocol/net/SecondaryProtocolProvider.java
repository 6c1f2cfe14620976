package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.storage.StorageOption;
import java.util.List;

/**
 * A protocol that is served in addition to RocketMQ's remoting protocol. Such a protocol tells the
 * broker which user makes each call. Its advertised address is given only to its own clients, and
 * does not identify the broker.
 */
public abstract class SecondaryProtocolProvider implements ProtocolProvider {

  private final String id;
  private final List<StorageOption> options;
  private final ListenerRules listeners;

  /**
   * Creates a provider with fixed results for {@code id()}, {@code options()} and {@code
   * listeners()}.
   */
  protected SecondaryProtocolProvider(
      String id, List<StorageOption> options, ListenerRules listeners) {
    this.id = id;
    this.options = options;
    this.listeners = listeners;
  }

  @Override
  public final String id() {
    return id;
  }

  @Override
  public final List<StorageOption> options() {
    return options;
  }

  @Override
  public final ListenerRules listeners() {
    return listeners;
  }

  @Override
  public final boolean namesCallers() {
    return true;
  }

  @Override
  public final boolean namesBrokersByAddress() {
    return false;
  }
}
