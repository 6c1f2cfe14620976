package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.request.QueueIdConverter;
import io.escrowmq.protocol.remoting.request.RemotingRequest.CheckSubscription;
import io.escrowmq.protocol.remoting.request.RemotingRequest.ConsumerList;
import io.escrowmq.protocol.remoting.request.RemotingRequest.HeartBeat;
import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueLocks;
import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueRef;
import io.escrowmq.protocol.remoting.request.RemotingRequest.Unregister;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Handles requests about a client's own state: identity, group memberships and queue locks.
 * Blocking.
 */
final class ClientStateHandler {
  private final BrokerServices services;
  private final int maxSubscriptions;

  /**
   * Creates the handler.
   *
   * @param maxSubscriptions the maximum number of groups and subscriptions per client
   */
  ClientStateHandler(BrokerServices services, int maxSubscriptions) {
    this.services = services;
    this.maxSubscriptions = maxSubscriptions;
  }

  RemotingResponse heartbeat(HeartBeat beat, RemotingConnection from) {
    Heartbeat received = beat.heartbeat();
    for (ConnectionMemberships.Membership left :
        from.memberships().add(received, maxSubscriptions)) {
      leave(left, from);
    }
    from.setClientId(received.clientId());
    // A short heartbeat carries no subscriptions. This server never advertises the short form, so
    // the client negotiated it with a previous server at this address. Ask the client to send
    // everything again.
    Heartbeat effective =
        beat.withoutSubscriptions()
            ? new Heartbeat(received.clientId(), received.producerGroups(), List.of())
            : received;
    boolean changed = services.groups().heartbeat(from, effective);
    boolean sendAll = changed || beat.withoutSubscriptions();
    Map<String, String> fields = new HashMap<>();
    fields.put("IS_SUPPORT_HEART_BEAT_V2", "false");
    fields.put("IS_SUB_CHANGE", Boolean.toString(sendAll));
    // Only the light client reads the following fields.
    fields.put("recordBatches", "true");
    fields.put("priorities", "true");
    fields.put(ProgressReportHandler.KEY_ORDER, "true");
    // The light client sends a separate heartbeat for each group.
    effective.consumers().stream()
        .filter(Heartbeat.Consumer::groupDefaults)
        .findFirst()
        .flatMap(it -> services.operations().groups().find(it.group()))
        .ifPresent(group -> addGroupDefaults(fields, group));
    return RemotingResponse.success(fields);
  }

  private static void addGroupDefaults(Map<String, String> fields, GroupConfig group) {
    fields.put("groupOrdered", Boolean.toString(group.ordered()));
    fields.put("groupAttempts", Integer.toString(group.maxRetries() + 1));
    fields.put(
        "groupRetryDelaysMs",
        group.retryDelaysMs().stream().map(String::valueOf).collect(Collectors.joining(",")));
  }

  RemotingResponse unregister(Unregister leave, RemotingConnection from) {
    String producers = leave.producerGroup();
    String consumers = leave.consumerGroup();
    if (producers != null) {
      from.memberships()
          .remove(new ConnectionMemberships.Membership(leave.clientId(), producers, false));
    }
    if (consumers != null) {
      from.memberships()
          .remove(new ConnectionMemberships.Membership(leave.clientId(), consumers, true));
    }
    services
        .groups()
        .unregister(
            from,
            leave.clientId(),
            producers == null ? "" : producers,
            consumers == null ? "" : consumers);
    return RemotingResponse.success();
  }

  private void leave(ConnectionMemberships.Membership left, RemotingConnection from) {
    services
        .groups()
        .unregister(
            from,
            left.clientId(),
            left.consumes() ? "" : left.group(),
            left.consumes() ? left.group() : "");
  }

  RemotingResponse consumerList(ConsumerList list, RemotingConnection from) {
    // A client lists the members when it rebalances. Tell the handover, which makes a queue's new
    // owner wait for the old owner's last commit. Read the members afterwards, so that the list has
    // every membership change that the handover knows.
    services.consuming().handover().shares(list.group(), from.clientId());
    List<String> members = services.groups().assignableMembers(list.group());
    if (members.isEmpty()) {
      return RemotingResponse.error(
          ResponseCodes.SYSTEM_ERROR, "no consumer for this group, " + list.group());
    }
    return RemotingResponse.json(object("consumerIdList", members));
  }

  RemotingResponse checkSubscription(CheckSubscription check) {
    services.groups().checkSubscription(check.group(), check.subscription());
    return RemotingResponse.success();
  }

  RemotingResponse permit(RequestFields fields) {
    PermitRequest request;
    try {
      request =
          new PermitRequest(
              fields.text("consumerGroup"),
              List.of(fields.text("topic").split(",", -1)),
              permitSubject(fields));
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(
          ProtocolException.Fault.BAD_FIELD,
          "request %s refused: %s".formatted(fields.code(), e.getMessage()),
          e);
    }
    return RemotingResponse.success(
        switch (services.groups().permit(request)) {
          case PermitRequest.Schedule(int calls, long delayNanos, long intervalNanos) ->
              Map.of(
                  "calls",
                  Integer.toString(calls),
                  "delayNanos",
                  Long.toString(delayNanos),
                  "intervalNanos",
                  Long.toString(intervalNanos));
          case PermitRequest.Step step -> Map.of("step", step.name());
        });
  }

  private static PermitRequest.Subject permitSubject(RequestFields fields) {
    if (fields.flag("recovered", false)) {
      return new PermitRequest.Recovered();
    }
    if (fields.textOrNull("pausedMs") == null) {
      return new PermitRequest.Calls(fields.number("calls"), fields.longNumber("intervalNanos"));
    }
    return new PermitRequest.Paused(
        fields.text("reader"),
        fields.longNumber("pausedMs"),
        new ConsumerFailure(
            fields.textOr("exceptionClass", ""), fields.textOr("exceptionMessage", "")),
        fields.numberOr("probeIntervalMs", 0));
  }

  RemotingResponse lock(QueueLocks locks) {
    Set<QueueId> held = services.consuming().lock(locks.group(), locks.clientId(), queues(locks));
    Stream<QueueRef> granted =
        locks.queues().stream()
            .filter(queue -> held.contains(QueueIdConverter.of(queue.topic(), queue.queue())));
    return RemotingResponse.json(object("lockOKMQSet", granted.map(QueueRef::json).toList()));
  }

  RemotingResponse unlock(QueueLocks locks) {
    services.consuming().unlock(locks.group(), locks.clientId(), queues(locks));
    return RemotingResponse.success();
  }

  private static Set<QueueId> queues(QueueLocks locks) {
    Set<QueueId> queues = new LinkedHashSet<>();
    for (QueueRef queue : locks.queues()) {
      queues.add(QueueIdConverter.of(queue.topic(), queue.queue()));
    }
    return queues;
  }
}
