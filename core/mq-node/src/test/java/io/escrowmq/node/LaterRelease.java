package io.escrowmq.node;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Map;

/** Writes to a store as a release with one more feature does. */
final class LaterRelease {
  static final String FEATURE = "frozen topics, since 9.0.0";
  private static final String TABLE = "frozen-topics";
  private static final Bytes KEY = Bytes.utf8("orders");
  static final StoreFeatures FEATURES = new StoreFeatures(Map.of(TABLE, FEATURE));

  private LaterRelease() {}

  static void useFeature(Storage storage) {
    FEATURES.declare(storage);
    storage
        .write(WriteBatch.of(new Mutation.Put(TABLE, KEY, Bytes.EMPTY)))
        .toCompletableFuture()
        .join();
  }

  static void stopUsingFeature(Storage storage) {
    storage.write(WriteBatch.of(new Mutation.Delete(TABLE, KEY))).toCompletableFuture().join();
  }
}
