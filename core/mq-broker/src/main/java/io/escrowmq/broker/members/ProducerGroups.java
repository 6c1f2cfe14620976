package io.escrowmq.broker.members;

import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.requests.CheckChannel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Tracks the members of producer groups and sends check-backs to them. The state is in memory only and is rebuilt from heartbeats after a restart. Thread-safe; never blocks.
 */
public final class ProducerGroups implements CheckChannel {

  private final Map<String, Set<Membership>> groups = new HashMap<>();
  private final TimeSource time;
  private final Ids ids;
  private final QuestionShares shares;
  private final Authority authority;
  private volatile Consumer<String> arrivals = _ -> {};

  /**
   * @param questionsPerConnection the maximum number of check-backs per second to one client on one connection
   * @param authority determines which producers may see the message in a check-back
   */
  public ProducerGroups(TimeSource time, Ids ids, int questionsPerConnection, Authority authority) {
    this.authority = authority;
    this.shares = new QuestionShares(questionsPerConnection);
    this.time = time;
    this.ids = ids;
  }

  /**
   * Sets the listener that receives the group name whenever a producer joins.
   */
  public void onArrival(Consumer<String> listener) {
    arrivals = listener;
  }

  public void join(Membership member, String group) {
    boolean added;
    synchronized (groups) {
      added = groups.computeIfAbsent(group, _ -> new LinkedHashSet<>()).add(member);
    }
    if (added) {
      arrivals.accept(group);
    }
  }

  public void leave(Membership member, String group) {
    shares.forget(member);
    synchronized (groups) {
      Set<Membership> members = groups.get(group);
      if (members != null && members.remove(member) && members.isEmpty()) {
        groups.remove(group);
      }
    }
  }

  public void leaveAll(ClientConnection connection) {
    shares.forget(connection);
    synchronized (groups) {
      groups
          .values()
          .forEach(members -> members.removeIf(it -> it.connection().equals(connection)));
      groups.values().removeIf(Set::isEmpty);
    }
  }

  /**
   * Returns all producers, by group, with the groups in name order.
   */
  public Map<String, List<GroupDirectory.Producer>> all() {
    Map<String, List<GroupDirectory.Producer>> all = new TreeMap<>();
    synchronized (groups) {
      groups.forEach((group, members) ->
          all.put(
              group,
              members.stream()
                  .map(it -> new GroupDirectory.Producer(it.connection(), it.clientId()))
                  .toList()));
    }
    return all;
  }

  public long count() {
    synchronized (groups) {
      return groups.values().stream().mapToLong(Set::size).sum();
    }
  }

  @Override
  public boolean reachable(String producerGroup) {
    synchronized (groups) {
      return groups.getOrDefault(producerGroup, Set.of()).stream()
          .anyMatch(member -> member.connection().isOpen());
    }
  }

  @Override
  public CompletionStage<Asked> ask(Question question) {
    ServerPush.CheckTransaction push =
        new ServerPush.CheckTransaction(
            question.producerGroup(),
            question.handle().wire(),
            question.message().uniqueKey().orElse(""),
            asHalf(question));
    boolean busy = false;
    for (Membership member : inOrder(question)) {
      if (!member.connection().isOpen() || !mayBeAsked(member, question)) {
        continue;
      }
      if (!shares.take(member, time.nowMs())) {
        busy = true;
      } else if (member.connection().push(push)) {
        return CompletableFuture.completedFuture(new Asked.Written(member.clientId()));
      }
    }
    return CompletableFuture.completedFuture(busy ? new Asked.Busy() : new Asked.NotWritten());
  }

  private boolean mayBeAsked(Membership member, Question question) {
    return ProducerRights.mayBeAsked(
        authority, member.connection(), question.message().topic(), question.producerGroup());
  }

  /**
   * Orders the candidates: the original sender first, then the others round-robin, and last the client that failed to respond.
   */
  private List<Membership> inOrder(Question question) {
    List<Membership> members;
    synchronized (groups) {
      members = new ArrayList<>(groups.getOrDefault(question.producerGroup(), Set.of()));
    }
    if (members.isEmpty()) {
      return members;
    }
    Collections.rotate(members, ids.turn(members.size()));
    members.sort(Comparator.comparingInt(member -> rank(member, question)));
    return members;
  }

  private static int rank(Membership member, Question question) {
    if (question.avoidClientId().isPresent()
        && question.avoidClientId().get().equals(member.clientId())) {
      return 2;
    }
    return member.clientId().equals(question.preferredClientId()) ? 0 : 1;
  }

  /**
   * Returns the message in half-message form, which producers expect in a check-back (source: Apache RocketMQ 5.x, body of request 39).
   */
  private Message asHalf(Question question) {
    Message held = question.message();
    int flags = held.systemFlag() & ~MessageFormat.FLAG_TRANSACTION_MASK;
    return held.toBuilder()
        .systemFlag(flags | MessageFormat.FLAG_TRANSACTION_PREPARED)
        .propertiesText(
            MessageProperties.set(
                MessageProperties.set(
                    held.propertiesText(), MessageProperties.TRANSACTION, Boolean.toString(true)),
                MessageProperties.TRANSACTION_CHECK_TIMES,
                Integer.toString(question.attempt())))
        .build()
        .stamped(question.handle().b(), question.handle().a(), time.nowMs());
  }
}
