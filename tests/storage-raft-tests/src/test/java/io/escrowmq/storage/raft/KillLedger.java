package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects the acknowledgements that {@link KillLoad} prints in all members and across restarts,
 * and compares them with a store at the end.
 */
final class KillLedger {

  /** Begins a line that is no acknowledgement. */
  static final String REMARK = "#";

  /** Begins a line about a write that was not answered in time. */
  static final String UNANSWERED = "!";

  private static final ReadLimits PAGE = new ReadLimits(512, 4 << 20);

  private final Map<String, String> messages = new HashMap<>();
  private final Map<HoldId, String> decisions = new HashMap<>();
  private final Set<HoldId> held = new HashSet<>();
  private final Set<Integer> counted = new HashSet<>();
  private final List<String> problems = new ArrayList<>();

  /** Parses one output line of a member, and returns true if it is an acknowledgement. */
  synchronized boolean add(String line) {
    String[] words = line.split(" ", -1);
    switch (words[0]) {
      case "m" -> once(messages, words[1] + " " + words[2], words[3]);
      case "h" -> held.add(HoldId.parse(words[1]));
      case "r" -> once(decisions, HoldId.parse(words[1]), "released at " + words[2]);
      case "d" -> once(decisions, HoldId.parse(words[1]), "discarded");
      case "c" -> {
        if (!counted.add(Integer.parseInt(words[1]))) {
          problems.add("the counter was raised twice: " + line);
        }
      }
      case UNANSWERED -> problems.add("never answered: " + line);
      default -> {
        return false;
      }
    }
    return true;
  }

  private <K> void once(Map<K, String> map, K key, String value) {
    String before = map.put(key, value);
    if (before != null && !before.equals(value)) {
      problems.add(key + " was acknowledged as " + before + " and as " + value);
    }
  }

  synchronized int size() {
    return messages.size() + held.size() + decisions.size() + counted.size();
  }

  /** Everything that was acknowledged is there, and nothing is there twice. */
  synchronized void check(StoreReads store) {
    assertThat(problems).isEmpty();
    for (int queue = 0; queue < KillLoad.QUEUES.size(); queue++) {
      checkQueue(store, queue);
    }
    for (HoldId id : held) {
      HoldStatus status = store.escrow().status(id);
      assertThat(status.state()).as("held %s", id).isNotEqualTo(HoldStatus.State.UNKNOWN);
    }
    decisions.forEach((id, decision) -> {
      HoldStatus status = store.escrow().status(id);
      String now =
          switch (status.state()) {
            case RELEASED -> "released at " + status.queueOffset();
            case DISCARDED -> "discarded";
            case HELD, UNKNOWN -> status.toString();
          };
      assertThat(now).as("decision about %s", id).isEqualTo(decision);
    });
    int last =
        store
            .tables()
            .get(KillLoad.TABLE, KillLoad.COUNTER)
            .map(row -> Integer.parseInt(row.value().asUtf8()))
            .orElse(0);
    assertThat(counted).as("the counter, which is at %s", last).allMatch(value -> value <= last);
  }

  private void checkQueue(StoreReads store, int number) {
    QueueId queue = KillLoad.QUEUES.get(number);
    QueueBounds bounds = store.log().bounds(queue);
    Set<String> texts = new HashSet<>();
    long offset = bounds.min();
    while (offset < bounds.max()) {
      try (MessageBatch batch = store.log().read(queue, offset, PAGE)) {
        assertThat(batch.messages()).as("%s at %s within %s", queue, offset, bounds).isNotEmpty();
        for (Message message : batch.messages()) {
          assertThat(message.queueOffset()).isEqualTo(offset);
          String text = SampleMessages.textOf(message).split(" ", 2)[0];
          assertThat(texts.add(text)).as("%s is there once", text).isTrue();
          String known = messages.remove(number + " " + offset);
          assertThat(known == null || known.equals(text))
              .as("%s at %s of %s, where %s was acknowledged", text, offset, queue, known)
              .isTrue();
          offset++;
        }
      }
    }
    assertThat(messages.keySet())
        .as("acknowledged and lost, of queue %s", number)
        .noneMatch(place -> place.startsWith(number + " "));
  }
}
