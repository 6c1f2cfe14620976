package io.escrowmq.saga.coordinator;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Provides the payloads of sagas (inputs, commands and replies) as JSON. Payloads are stored apart
 * from the saga's row, because they may be large, and few transitions need them.
 */
@FunctionalInterface
public interface PayloadStore {
  /** Returns the payload for a key that one of this interface's static methods has built. */
  Optional<String> find(String key);

  static String input(String sagaId) {
    return sagaId + "/input";
  }

  /**
   * Returns the key of the start message's headers. The headers are stored in the text form of
   * message properties, not as JSON.
   */
  static String headers(String sagaId) {
    return sagaId + "/headers";
  }

  static String command(String sagaId, int step) {
    return sagaId + "/" + step + "/command";
  }

  static String answer(String sagaId, int step) {
    return sagaId + "/" + step + "/answer";
  }

  /** Returns all keys that a saga may have. */
  static List<String> keysOf(SagaInstance saga) {
    List<String> keys = new ArrayList<>(List.of(input(saga.id())));
    if (saga.hasHeaders) {
      keys.add(headers(saga.id()));
    }
    for (int step = 0; step < saga.stepCount(); step++) {
      keys.add(command(saga.id(), step));
      keys.add(answer(saga.id(), step));
    }
    return keys;
  }
}
