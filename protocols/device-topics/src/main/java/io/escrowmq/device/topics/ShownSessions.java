package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.protocol.devices.DeviceSession;
import io.escrowmq.spi.protocol.devices.DeviceSessions;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Exposes the sessions to operators. Thread-safe; most calls wait for the session event loop.
 */
record ShownSessions(Hub hub) implements DeviceSessions {

  @Override
  public DeviceDesk.Page list(DeviceDesk.Query query) {
    Optional<SessionKey> after = query.cursor().map(ShownSessions::keyOf);
    return ask(() -> {
      List<SessionKey> keys =
          hub.sessions
              .directory
              .after(after)
              .filter(it -> it.getKey().clientId().startsWith(query.clientId()))
              .filter(it ->
                  query.connected().stream()
                      .allMatch(wanted -> wanted == it.getValue() instanceof Directory.Connected))
              .limit(query.limit() + 1L)
              .map(Map.Entry::getKey)
              .toList();
      List<SessionKey> shown = keys.subList(0, Math.min(keys.size(), query.limit()));
      Map<QueueId, QueueBounds> bounds = new HashMap<>();
      return new DeviceDesk.Page(
          shown.stream().flatMap(key -> show(key, bounds).stream()).toList(),
          keys.size() > shown.size()
              ? Optional.of(shown.getLast().bytes().toString())
              : Optional.empty());
    });
  }

  private static SessionKey keyOf(String cursor) {
    try {
      return SessionKey.of(Bytes.wrap(HexFormat.of().parseHex(cursor)));
    } catch (IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the session cursor is invalid",
          "Use the cursor that was returned with the previous page.",
          e);
    }
  }

  @Override
  public Optional<DeviceSession> find(String user, String clientId) {
    return ask(() -> show(new SessionKey(user, clientId), new HashMap<>()));
  }

  private <T> T ask(Supplier<T> question) {
    return hub.world
        .mailbox()
        .await(answer -> {
          hub.requireReady();
          answer.complete(question.get());
        });
  }

  private Optional<DeviceSession> show(SessionKey key, Map<QueueId, QueueBounds> bounds) {
    if (hub.sessions.directory.find(key) instanceof Directory.Connected connected) {
      Session session = connected.session();
      Session.Identity identity = session.identity;
      SessionRow row =
          hub.subscriptions.rowOf(session, identity.expirySeconds(), identity.sinceMs());
      return Optional.of(show(key, row, true, session.flights.size(), bounds));
    }
    return hub.sessions.row(key).map(row -> show(key, row, false, row.flights().size(), bounds));
  }

  private DeviceSession show(
      SessionKey key,
      SessionRow row,
      boolean connected,
      int unfinished,
      Map<QueueId, QueueBounds> bounds) {
    DeviceLog log = hub.world.services().log();
    Reach reach = Reach.of(row);
    long behind = 0;
    for (String topic : reach.among(reach.all() ? log.topics() : reach.topics()).toList()) {
      int queues = DevicePaths.levelOf(topic).isPresent() ? log.queues(topic) : 0;
      for (int number = 0; number < queues; number++) {
        QueueId queue = new QueueId(topic, number);
        behind += bounds.computeIfAbsent(queue, log::bounds).sizeFrom(row.cursor(queue));
      }
    }
    return new DeviceSession(
        key.user(),
        key.clientId(),
        connected,
        row.address(),
        row.awaySinceMs(),
        row.expirySeconds(),
        row.filters().stream()
            .map(it -> new DeviceSession.Filter(it.filter().text(), it.filter().qos()))
            .toList(),
        unfinished,
        behind);
  }

  @Override
  public boolean end(String user, String clientId, Mutation.Put record) {
    return hub.world
        .mailbox()
        .<Boolean>await(answer -> {
          hub.requireReady();
          SessionKey key = new SessionKey(user, clientId);
          boolean found = hub.sessions.directory.find(key) != null;
          if (found) {
            // The audit record is written first, so that no session is removed without one.
            hub.world.journal().put(record);
            boolean _ =
                hub.sessions.end(key, Link.Ending.BY_OPERATOR, "an operator ended the session");
          }
          hub.world.journal().then(() -> answer.complete(found));
        });
  }

  @Override
  public List<DeviceTrouble> troubles() {
    return hub.world.troubles().current();
  }

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    DeviceLog log = hub.world.services().log();
    // A wildcard does not match system topics.
    Set<QueueId> readable =
        queues.stream()
            .filter(it -> log.queues(it.topic()) > 0 && DevicePaths.levelOf(it.topic()).isPresent())
            .collect(Collectors.toSet());
    if (readable.isEmpty()) {
      return Map.of();
    }
    Map<QueueId, Long> read =
        new HashMap<>(new StoredCursors(hub.world.journal()).lowest(readable));
    readable.stream()
        .filter(it -> hub.feeds.wants(it.topic()))
        .forEach(it -> read.putIfAbsent(it, Long.MAX_VALUE));
    return read;
  }
}
