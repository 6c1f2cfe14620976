package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.Tables;

/** The cluster of a single server, which has no other shard to read or to signal. */
final class SingleShard implements PeerShards {

  @Override
  public int self() {
    return 0;
  }

  @Override
  public int count() {
    return 1;
  }

  @Override
  public Tables tables(int shard) {
    throw new IllegalArgumentException("shard " + shard + " is no peer of a single server");
  }

  @Override
  public boolean isServed(int shard) {
    return shard == 0;
  }

  @Override
  public void signal(String subject) {}

  @Override
  public Registration onSignal(String subject, Runnable listener) {
    return () -> {};
  }
}
