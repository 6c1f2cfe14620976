package io.escrowmq.simulation.steps;

import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.MessageState;
import io.escrowmq.simulation.model.PendingDelivery;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.simulation.nodes.NodeSpec;
import io.escrowmq.spi.protocol.letters.MessageDesk.Course;
import io.escrowmq.spi.protocol.letters.MessageDesk.Event;
import io.escrowmq.spi.protocol.letters.MessageDesk.State;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Compares the states that a broker shows for a message with the model's. */
final class HistoryCheck {
  private HistoryCheck() {}

  static void check(SimulatedBroker broker, StoredMessage message, List<Course> history) {
    broker
        .model()
        .groupsOf(message.sent().topic())
        .forEach(it -> check(broker, it, message, history));
  }

  static void check(
      SimulatedBroker broker, GroupModel group, StoredMessage message, List<Course> history) {
    if (!group.isTracked()) {
      return;
    }
    Set<State> expected = expectedStates(group, message, broker.nowMs());
    if (!broker.node().isBucketReachable()) {
      expected.add(State.UNKNOWN);
    }
    List<Course> courses =
        history.stream().filter(it -> it.consumerGroup().equals(group.spec().name())).toList();
    courses.forEach(it -> checkOperatorIsNamed(broker, it));
    List<State> shown = courses.stream().map(Course::state).toList();
    Invariant.HISTORY.require(
        shown.size() == 1 && expected.containsAll(shown),
        "%s is " + shown + " instead of " + expected + " for %s",
        message,
        group.spec());
  }

  private static void checkOperatorIsNamed(SimulatedBroker broker, Course course) {
    String operator = broker.node().spec().users() ? NodeSpec.ADMINISTRATOR : "";
    Invariant.HISTORY.require(
        course.state() != State.SKIPPED
            || course.steps().stream()
                .anyMatch(it -> it.event() == Event.SKIPPED && it.detail().contains(operator)),
        "%s names no operator",
        course);
  }

  private static Set<State> expectedStates(GroupModel group, StoredMessage message, long nowMs) {
    Set<State> states = statesOf(group.stateOf(message, nowMs));
    group.pendingOf(message).forEach(it -> states.addAll(statesOf(it)));
    // The evidence of an outcome expires with the message, which a closed copy can outlive.
    boolean evidenceMayBeGone =
        !group.topic().stored().contains(message)
            && !group.deadLetters().isOpen(message)
            && group.pendingOf(message).stream().noneMatch(PendingDelivery::required);
    if (evidenceMayBeGone) {
      states.add(State.PASSED);
    }
    if (group.mayHaveDroppedResend(message) && group.hasHadOutcome(message, MessageState.SKIPPED)) {
      states.add(State.SUPERSEDED);
    }
    if (evidenceMayBeGone || group.isDuplicated(message)) {
      Stream.of(MessageState.values())
          .filter(it -> group.hasHadOutcome(message, it))
          .forEach(it -> states.addAll(statesOf(it)));
      group.pending().stream()
          .filter(it -> it.message().id() == message.id())
          .forEach(it -> states.addAll(statesOf(it)));
    }
    return states;
  }

  private static Set<State> statesOf(MessageState outcome) {
    return switch (outcome) {
      case FINISHED -> EnumSet.of(State.CONSUMED);
      // A filter applies only when a consumer reaches the message.
      case FILTERED -> EnumSet.of(State.NOT_SUBSCRIBED, State.WAITING, State.SKIPPED, State.PASSED);
      case SUPERSEDED -> EnumSet.of(State.SUPERSEDED);
      case DEAD -> EnumSet.of(State.DEAD);
      case SKIPPED -> EnumSet.of(State.SKIPPED);
      case WAITING, IN_FLIGHT, DELETED -> EnumSet.noneOf(State.class);
    };
  }

  private static Set<State> statesOf(PendingDelivery delivery) {
    if (delivery.retry()) {
      return delivery.required()
          ? EnumSet.of(State.RETRYING)
          : EnumSet.of(State.RETRYING, State.SUPERSEDED);
    }
    if (!delivery.required()) {
      return EnumSet.of(State.WAITING, State.SKIPPED);
    }
    // A lease also serves as a retry's delay, and a power cut can undo a lease.
    return delivery.availableAtMs() == 0
        ? EnumSet.of(State.WAITING)
        : EnumSet.of(State.WAITING, State.IN_FLIGHT, State.RETRYING);
  }
}
