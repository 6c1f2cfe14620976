package io.escrowmq.crash;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the order of message groups. A message's key contains its group and an increasing sequence
 * number; the messages of a group are sent one at a time.
 */
final class MessageOrderChecker {

  /** Messages of each group, as they are stored. */
  private final Map<String, List<String>> stored = new HashMap<>();

  private final List<String> violations = new ArrayList<>();

  static String key(String group, long number) {
    return "o-" + group + "-" + number;
  }

  private static String group(String key) {
    return key.substring(0, key.lastIndexOf('-'));
  }

  private static long number(String key) {
    return Long.parseLong(key.substring(key.lastIndexOf('-') + 1));
  }

  /**
   * Checks the order of the stored messages.
   *
   * @param queues keys by queue, in the order of their offsets
   * @param acknowledged the keys that were acknowledged before the next message of their group was
   *     sent; other messages may have been overtaken
   */
  MessageOrderChecker(Map<String, List<String>> queues, Set<String> acknowledged) {
    Map<String, String> last = new HashMap<>();
    queues.forEach((queue, keys) -> {
      Set<String> here = new HashSet<>();
      for (String key : keys) {
        String group = group(key);
        if (here.add(group) && stored.containsKey(group)) {
          violations.add(group + " is in " + queue + " and in another queue");
        }
        stored.computeIfAbsent(group, _ -> new ArrayList<>()).add(key);
        if (acknowledged.contains(key)) {
          String before = last.put(group, key);
          if (before != null && number(before) >= number(key)) {
            violations.add(key + " is stored after " + before);
          }
        }
      }
    });
  }

  /**
   * Checks the order of deliveries. A message may be redelivered, but must not arrive before all
   * earlier messages of its group.
   *
   * @return the keys that consumers have not received yet
   */
  List<String> consumed(List<String> taken) {
    Map<String, Integer> places = new HashMap<>();
    stored
        .values()
        .forEach(keys -> {
          for (int place = 0; place < keys.size(); place++) {
            places.put(keys.get(place), place);
          }
        });
    Map<String, Integer> next = new HashMap<>();
    for (String key : taken) {
      Integer place = places.get(key);
      if (place == null) {
        violations.add(key + " was given out and is not stored");
        continue;
      }
      int due = next.getOrDefault(group(key), 0);
      if (place > due) {
        violations.add(key + " was given out before " + stored.get(group(key)).get(due));
      }
      next.put(group(key), Math.max(due, place + 1));
    }
    List<String> left = new ArrayList<>();
    stored.forEach(
        (group, keys) -> left.addAll(keys.subList(next.getOrDefault(group, 0), keys.size())));
    return left;
  }

  List<String> violations() {
    return violations;
  }
}
