package io.escrowmq.tx;

import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.TxHandle;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Producers that note what they are asked. Members come and go as told. Thread-safe. */
final class FakeProducers implements CheckChannel {

  /** A question that reached a member. */
  record Delivered(CheckRequest question, String clientId) {}

  private final Map<String, Set<String>> members = new LinkedHashMap<>();
  private final List<Delivered> delivered = new ArrayList<>();
  private final Set<String> deaf = new LinkedHashSet<>();
  private final Set<String> busy = new LinkedHashSet<>();
  private final Set<String> broken = new LinkedHashSet<>();
  private int reachableCalls;

  public synchronized void join(String group, String clientId) {
    members.computeIfAbsent(group, _ -> new LinkedHashSet<>()).add(clientId);
  }

  public synchronized void leave(String group, String clientId) {
    members.getOrDefault(group, Set.of()).remove(clientId);
  }

  public synchronized void leaveAll() {
    members.clear();
  }

  /** Connected for all the world, but writes to its connections fail. */
  public synchronized void makeDeaf(String group) {
    deaf.add(group);
  }

  /** Connected for all the world, but asking throws. */
  public synchronized void breakDown(String group) {
    broken.add(group);
  }

  /** Connected, but every member has had its share of questions for now. */
  public synchronized void makeBusy(String group) {
    busy.add(group);
  }

  public synchronized void makeHear(String group) {
    broken.remove(group);
    busy.remove(group);
    deaf.remove(group);
  }

  public synchronized List<Delivered> delivered() {
    return List.copyOf(delivered);
  }

  public synchronized long deliveredFor(TxHandle handle) {
    return delivered.stream().filter(it -> it.question().handle().equals(handle)).count();
  }

  public synchronized int reachableCalls() {
    return reachableCalls;
  }

  @Override
  public synchronized boolean reachable(String producerGroup) {
    reachableCalls++;
    return !members.getOrDefault(producerGroup, Set.of()).isEmpty();
  }

  @Override
  public synchronized CompletionStage<CheckSendResult> sendCheckBack(CheckRequest checkRequest) {
    Set<String> group = members.getOrDefault(checkRequest.producerGroup(), Set.of());
    if (broken.contains(checkRequest.producerGroup())) {
      throw new IllegalStateException("the channel is broken, as the test wants it");
    }
    if (busy.contains(checkRequest.producerGroup())) {
      return CompletableFuture.completedFuture(new CheckSendResult.Busy());
    }
    if (group.isEmpty() || deaf.contains(checkRequest.producerGroup())) {
      return CompletableFuture.completedFuture(new CheckSendResult.NotWritten());
    }
    String chosen = choose(group, checkRequest);
    delivered.add(new Delivered(checkRequest, chosen));
    return CompletableFuture.completedFuture(new CheckSendResult.Written(chosen));
  }

  private static String choose(Set<String> group, CheckRequest checkRequest) {
    Optional<String> avoid = checkRequest.avoidClientId();
    String preferred = checkRequest.preferredClientId();
    if (group.contains(preferred) && !avoid.equals(Optional.of(preferred))) {
      return preferred;
    }
    return group.stream()
        .filter(member -> !avoid.equals(Optional.of(member)))
        .findFirst()
        .orElseGet(() -> group.iterator().next());
  }
}
