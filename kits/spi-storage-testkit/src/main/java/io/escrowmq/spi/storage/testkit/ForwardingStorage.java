package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.engine.DelegatingStorage;

/**
 * Delegates all calls to another store, so that a test overrides only the methods that it needs.
 */
public class ForwardingStorage extends DelegatingStorage {

  public ForwardingStorage(Storage storage) {
    super(storage);
  }
}
