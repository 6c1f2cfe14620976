package io.escrowmq.broker.sagas;

import io.escrowmq.saga.coordinator.PayloadStore;
import io.escrowmq.saga.coordinator.SagaInstance;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Caches recently written sagas and payloads. A reply usually arrives soon after its command and
 * then needs no store read. Used by one thread at a time.
 */
final class SagaCache implements PayloadStore {
  private static final int MAX_SAGAS = 2_000;
  private static final int MAX_PAYLOADS = 8_000;
  private static final int MAX_PAYLOAD_LENGTH = 1_024;

  /**
   * The maximum row size of a cached saga. Sagas with a long history are read from the store again.
   */
  private static final int MAX_SAGA_BYTES = 4_096;

  private final SagaTables tables;
  private final SequencedMap<String, SagaInstance> sagas = new LinkedHashMap<>();
  private final SequencedMap<String, String> payloads = new LinkedHashMap<>();

  SagaCache(SagaTables tables) {
    this.tables = tables;
  }

  /**
   * Returns a saga from the cache or the store. Removes the saga from the cache, because the caller
   * modifies it; the saga is cached again once the change is written.
   */
  Optional<SagaInstance> take(String id) {
    return Optional.ofNullable(sagas.remove(id)).or(() -> tables.saga(id));
  }

  @Override
  public Optional<String> find(String key) {
    return Optional.ofNullable(payloads.get(key)).or(() -> tables.find(key));
  }

  void written(SagaInstance saga, int sizeBytes) {
    if (saga.status().isOpen() && sizeBytes <= MAX_SAGA_BYTES) {
      keep(sagas, saga.id(), saga, MAX_SAGAS);
    }
  }

  void written(String key, String payload) {
    payloads.remove(key); // evicts the payload of an earlier saga with the same name and key
    if (payload.length() <= MAX_PAYLOAD_LENGTH) {
      keep(payloads, key, payload, MAX_PAYLOADS);
    }
  }

  private static <T> void keep(SequencedMap<String, T> all, String key, T value, int maxEntries) {
    all.putLast(key, value);
    if (all.size() > maxEntries) {
      all.pollFirstEntry();
    }
  }

  void clear() {
    sagas.clear();
    payloads.clear();
  }
}
