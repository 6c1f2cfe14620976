package io.escrowmq.saga.coordinator;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Where inputs, commands and answers are kept, as JSON. They may be large, and few turns need them.
 */
@FunctionalInterface
public interface Payloads {
  /** That with one of the keys below. */
  Optional<String> find(String key);

  static String input(String sagaId) {
    return sagaId + "/input";
  }

  static String command(String sagaId, int step) {
    return sagaId + "/" + step + "/command";
  }

  static String answer(String sagaId, int step) {
    return sagaId + "/" + step + "/answer";
  }

  /** All that a saga may have. */
  static List<String> keysOf(Saga saga) {
    List<String> keys = new ArrayList<>(List.of(input(saga.id())));
    for (int step = 0; step < saga.stepCount(); step++) {
      keys.add(command(saga.id(), step));
      keys.add(answer(saga.id(), step));
    }
    return keys;
  }
}
