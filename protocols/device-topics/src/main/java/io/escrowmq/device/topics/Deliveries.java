package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.device.topics.messages.Outgoing;
import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.device.topics.messages.Published;
import io.escrowmq.device.topics.messages.StoredForm;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Delivers messages to sessions and processes their acknowledgements.
 */
final class Deliveries {

  private static final int RETAINED_PAGE = 200;
  private static final ReadLimits ONE = new ReadLimits(1, 1);

  private final World world;

  /**
   * A stored message that is decoded when the first session needs it.
   */
  static final class Arrival {
    private final Message message;
    private final String path;
    private @Nullable Published published;

    Arrival(Message message, String path) {
      this.message = message;
      this.path = path;
    }

    Published published() {
      if (published == null) {
        published = StoredForm.of(message, path);
      }
      return published;
    }
  }

  Deliveries(World world) {
    this.world = world;
  }

  /**
   * Delivers a message from a queue, once for all matching filters of the session.
   * @param late whether to skip the message if its QoS is 0
   * @return false if the message must be offered again
   */
  boolean offer(Session session, Arrival arrival, List<Subscribed> matching, boolean late) {
    QueueId queue = arrival.message.queueId();
    long offset = arrival.message.queueOffset();
    List<Filter> filters = new ArrayList<>(matching.size());
    for (Subscribed subscribed : matching) {
      if (subscribed.hasBegun(queue, offset)) {
        filters.add(subscribed.filter);
      }
    }
    if (filters.isEmpty()) {
      return true;
    }
    if (!session.hasRoom() || !isKnown(session)) {
      return false;
    }
    if (session.flights.holds(queue.topic())) {
      // The topic is readable again, and its unacknowledged messages must be resent first.
      session.wake();
      return false;
    }
    deliver(session, arrival.published(), filters, new SessionRow.InQueue(queue, offset), late);
    return true;
  }

  /**
   * Returns whether the user's credentials are still valid, and disconnects the client if not. A user whose secret has changed must log in again, and must not miss messages meanwhile.
   */
  boolean isKnown(Session session) {
    boolean known = world.rights().isKnown(session.identity.peer().caller());
    if (!known) {
      session.dismiss(
          Link.Ending.NOT_AUTHORIZED, "the user was deleted or disabled, or its secret has changed");
    }
    return known;
  }

  boolean mayRead(Session session, String path) {
    return world.rights().mayRead(session.identity.peer().caller(), path);
  }

  private void deliver(
      Session session,
      Published message,
      List<Filter> filters,
      SessionRow.Source source,
      boolean late) {
    Publication publication = message.publication();
    boolean own = message.publisher() == session.identity.mark();
    int wanted = -1;
    boolean retain = source instanceof SessionRow.OfPath;
    List<Integer> ids = new ArrayList<>(0);
    for (Filter filter : filters) {
      if (!(own && filter.noLocal())) {
        wanted = Math.max(wanted, filter.qos());
        retain |= filter.retainAsPublished() && publication.retain();
        ids.add(filter.id());
      }
    }
    ids.removeIf(id -> id == 0);
    int qos = Math.min(wanted, publication.qos());
    if (qos >= (late ? 1 : 0) && mayRead(session, publication.path()) && !isExpired(message)) {
      Outgoing outgoing = outgoing(session, message, qos, retain, ids);
      var stored = new SessionRow.Unfinished(outgoing.packetId(), qos, retain, false, ids, source);
      boolean _ = send(session, outgoing, stored, () -> {});
    }
  }

  boolean isExpired(Published message) {
    boolean expired = message.isExpired(world.time().nowMs());
    if (expired) {
      world.counters().count(World.Event.MESSAGES_EXPIRED);
    }
    return expired;
  }

  Outgoing outgoing(
      Session session, Published message, int qos, boolean retain, List<Integer> ids) {
    int id = qos == 0 ? 0 : session.flights.nextId();
    long left = message.secondsLeft(world.time().nowMs());
    return new Outgoing(message.publication(), qos, retain, ids, left, id, false);
  }

  /**
   * Sends a new message.
   * @param finished runs when the delivery is complete
   * @return false if the message is too large for the client
   */
  boolean send(
      Session session,
      Outgoing message,
      SessionRow.@Nullable Unfinished stored,
      Runnable finished) {
    if (!session.link.takes(message)) {
      world.counters().count(World.Event.MESSAGES_TOO_LARGE);
      return false;
    }
    if (message.qos() == 0) {
      finished.run();
    } else {
      session.flights.add(new Flights.Flight(message.packetId(), message.qos(), stored, finished));
      session.change();
    }
    if (message.qos() == 2) {
      // After a crash the message must be resent with the same packet id, which the client uses to
      // detect duplicates.
      session.sayDurably(weight(message), () -> session.send(message));
    } else {
      session.say(weight(message), () -> session.send(message));
    }
    world.counters().count(World.Event.MESSAGES_DELIVERED);
    return true;
  }

  private static int weight(Outgoing message) {
    return message.publication().sizeBytes() + Session.WORD_BYTES;
  }

  /**
   * Handles the acknowledgement of a QoS 1 message, or the rejection of a QoS 2 message.
   */
  void acknowledged(Session session, int packetId, int qos) {
    Flights.Flight flight = session.flights.find(packetId);
    if (flight != null && flight.qos == qos && !flight.isReleased()) {
      finish(session, flight);
    }
  }

  /**
   * Handles the client's receipt of a QoS 2 message.
   */
  void received(Session session, int packetId) {
    Flights.Flight flight = session.flights.find(packetId);
    if (flight == null) {
      session.say(Session.WORD_BYTES, () -> session.link.release(packetId));
    } else if (flight.qos == 2) {
      release(session, flight);
    }
  }

  /**
   * Persists the release before sending it: once the client has released the packet id, a resent message would be treated as new.
   */
  private void release(Session session, Flights.Flight flight) {
    flight.release();
    session.flights.sent(flight);
    session.sayDurably(Session.WORD_BYTES, () -> session.link.release(flight.id));
  }

  /**
   * Handles the client's confirmation that the packet id is released.
   */
  void completed(Session session, int packetId) {
    Flights.Flight flight = session.flights.find(packetId);
    if (flight != null && flight.isReleased()) {
      finish(session, flight);
    }
  }

  private static void finish(Session session, Flights.Flight flight) {
    session.flights.finish(flight);
    session.change();
    session.wake();
  }

  /**
   * Resends, in order, the messages that the previous connection left unacknowledged. Blocks.
   */
  void resend(Session session) {
    for (Flights.Flight flight : session.flights.toResend()) {
      if (!session.hasRoomToResend() || !isKnown(session)) {
        return;
      }
      Optional<SessionRow.Unfinished> wanted =
          Optional.ofNullable(flight.stored).filter(stored -> !stored.released());
      if (wanted.isPresent() && !world.services().isReadable(wanted.get().source().topic())) {
        session.flights.hold(flight);
        world.agenda().polling.add(session);
        continue;
      }
      Optional<Outgoing> again = wanted.flatMap(stored -> again(session, stored));
      if (again.isPresent()) {
        session.flights.sent(flight);
        session.say(weight(again.get()), () -> session.send(again.get()));
      } else {
        wanted.ifPresent(stored -> replace(session, stored));
        giveUp(session, flight);
      }
    }
  }

  private void giveUp(Session session, Flights.Flight flight) {
    if (flight.qos == 2) {
      release(session, flight);
    } else {
      finish(session, flight);
    }
  }

  /**
   * Sends the newer retained message of the path if its QoS is 0. Such a message is not delivered from its queue, so the client would otherwise have no retained message.
   */
  private void replace(Session session, SessionRow.Unfinished flight) {
    if (flight.source() instanceof SessionRow.OfPath it && mayRead(session, it.path())) {
      world
          .services()
          .retained()
          .find(it.path())
          .map(newer -> StoredForm.of(newer, it.path()))
          .filter(newer -> newer.publication().qos() == 0 && !isExpired(newer))
          .map(newer -> outgoing(session, newer, 0, true, flight.filterIds()))
          .ifPresent(newer -> {
            boolean _ = send(session, newer, null, () -> {});
          });
    }
  }

  /**
   * Builds the redelivery of a message. Returns empty if the message is gone or can no longer be sent to this client.
   */
  private Optional<Outgoing> again(Session session, SessionRow.Unfinished flight) {
    Optional<Published> found =
        switch (flight.source()) {
          case SessionRow.OfPath it -> unchanged(it);
          case SessionRow.InQueue it -> stored(session, it);
        };
    return found
        .filter(it -> mayRead(session, it.publication().path()))
        .map(it ->
            new Outgoing(
                it.publication(),
                flight.qos(),
                flight.retain(),
                flight.filterIds(),
                it.secondsLeft(world.time().nowMs()),
                flight.packetId(),
                true))
        .filter(session.link::takes);
  }

  /**
   * Returns the retained message unless it has been replaced. A replacement is not a redelivery, and is delivered from its queue.
   */
  private Optional<Published> unchanged(SessionRow.OfPath sent) {
    return world
        .services()
        .retained()
        .find(sent.path())
        .filter(it -> SessionRow.OfPath.of(sent.path(), it).equals(sent))
        .map(it -> StoredForm.of(it, sent.path()));
  }

  private Optional<Published> stored(Session session, SessionRow.InQueue place) {
    List<Message> found =
        world.services().log().read(place.queue(), place.offset(), ONE).messages();
    if (found.isEmpty()) {
      world.troubles().missed(session.identity.key(), 1);
    }
    return found.stream()
        .findFirst()
        .flatMap(it -> DevicePaths.pathOf(it).map(path -> StoredForm.of(it, path)));
  }

  /**
   * Continues sending the retained messages for a new filter. Each message is read only when the session has room, so it is never older than a message that the session received live. Blocks.
   */
  void greet(Subscribed subscribed) {
    Session session = subscribed.session;
    String after = subscribed.retainedAfter;
    if (after == null || !session.hasRoom() || !isKnown(session)) {
      return;
    }
    Filter filter = subscribed.filter;
    List<String> paths = candidates(filter.text(), after);
    session.change();
    for (String path : paths) {
      if (DevicePaths.matches(filter.text(), path)
          && world.services().isReadable(DevicePaths.topicOf(path))) {
        if (!session.hasRoom()) {
          return;
        }
        world.services().retained().find(path).ifPresent(it -> greetWith(subscribed, path, it));
      }
      subscribed.retainedAfter = path;
    }
    if (paths.size() < RETAINED_PAGE) {
      subscribed.retainedAfter = null;
      subscribed.sinceMs = 0;
    } else {
      session.wake();
    }
  }

  private void greetWith(Subscribed subscribed, String path, Message retained) {
    Published message = StoredForm.of(retained, path);
    if (!comesLive(message, subscribed)) {
      SessionRow.OfPath source = SessionRow.OfPath.of(path, retained);
      deliver(subscribed.session, message, List.of(subscribed.filter), source, false);
    }
  }

  /**
   * Returns whether the message was published after the subscription began, and so is delivered from its queue. A timestamp in the future is attributed to a wrong clock.
   */
  private boolean comesLive(Published message, Subscribed subscribed) {
    return Math.min(message.publication().qos(), subscribed.filter.qos()) > 0
        && message.sinceMs() > subscribed.sinceMs
        && message.sinceMs() <= world.time().nowMs();
  }

  private List<String> candidates(String filter, String after) {
    String literal = DevicePaths.literalOf(filter);
    if (literal.equals(filter)) {
      return after.isEmpty() ? List.of(filter) : List.of();
    }
    List<String> paths = new ArrayList<>();
    if (after.isEmpty() && literal.length() > 1) {
      // "a/#" also matches "a".
      paths.add(literal.substring(0, literal.length() - 1));
    }
    String last = after.startsWith(literal) ? after : "";
    paths.addAll(world.services().retained().paths(literal, last, RETAINED_PAGE));
    return paths;
  }
}
