package io.escrowmq.broker.sagas;

import io.escrowmq.saga.coordinator.Payloads;
import io.escrowmq.saga.coordinator.Saga;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Caches recently written sagas and payloads. A reply usually arrives soon after its command and then needs no store read. Used by one thread at a time.
 */
final class SagaCache implements Payloads {
  private static final int MOST_SAGAS = 2_000;
  private static final int MOST_PAYLOADS = 8_000;
  private static final int LONGEST_PAYLOAD = 1_024;

  /**
   * The maximum row size of a cached saga. Sagas with a long history are read from the store again.
   */
  private static final int LARGEST_SAGA_BYTES = 4_096;

  private final SagaTables tables;
  private final SequencedMap<String, Saga> sagas = new LinkedHashMap<>();
  private final SequencedMap<String, String> payloads = new LinkedHashMap<>();

  SagaCache(SagaTables tables) {
    this.tables = tables;
  }

  /**
   * Removes and returns the saga for a transition, which modifies it. The saga is cached again once the change is written.
   */
  Optional<Saga> take(String id) {
    return Optional.ofNullable(sagas.remove(id)).or(() -> tables.saga(id));
  }

  @Override
  public Optional<String> find(String key) {
    return Optional.ofNullable(payloads.get(key)).or(() -> tables.find(key));
  }

  void written(Saga saga, int sizeBytes) {
    if (saga.status().isOpen() && sizeBytes <= LARGEST_SAGA_BYTES) {
      keep(sagas, saga.id(), saga, MOST_SAGAS);
    }
  }

  void written(String key, String payload) {
    payloads.remove(key); // the payload of an earlier saga with the same name and key
    if (payload.length() <= LONGEST_PAYLOAD) {
      keep(payloads, key, payload, MOST_PAYLOADS);
    }
  }

  private static <T> void keep(SequencedMap<String, T> all, String key, T value, int most) {
    all.putLast(key, value);
    if (all.size() > most) {
      all.pollFirstEntry();
    }
  }

  void clear() {
    sagas.clear();
    payloads.clear();
  }
}
