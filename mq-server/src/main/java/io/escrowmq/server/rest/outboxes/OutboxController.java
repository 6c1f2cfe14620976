package io.escrowmq.server.rest.outboxes;

import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.security.Role;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Shows and manages the relays of applications' outbox tables. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/outboxes")
record OutboxController(BrokerResolver brokers, RestCaller caller) {

  /** All outboxes, sorted by source. */
  record OutboxList(List<OutboxView> outboxes) {}

  /** The user as whom the application's relay logs in from now on. */
  record OutboxOwnerRequest(@Nullable String user, @Nullable String reason) {}

  /** The only user who may relay an outbox. */
  record OutboxOwner(String source, String user) {}

  /** Lists the outboxes with their waiting and rejected rows. */
  @GetMapping
  @MergedBy(LatestReports.class)
  OutboxList list() {
    return new OutboxList(admin().list().stream().map(OutboxView::of).toList());
  }

  /** Transfers an outbox to another user. */
  @PutMapping("/{source}/owner")
  @MergedBy(AssignedWhereKnown.class)
  @RequiresRole(Role.ADMIN)
  OutboxOwner assign(@PathVariable String source, @RequestBody OutboxOwnerRequest request) {
    String user = request.user();
    if (user == null || brokers.current().authority().principal(user).isEmpty()) {
      throw ApiException.invalid(
          "'user' must name an existing user", "List the users with './mq user list'.");
    }
    caller.recordReason(request.reason());
    if (!admin().assign(source, user)) {
      throw notFound(source);
    }
    return new OutboxOwner(source, user);
  }

  /** Removes an outbox from lists, findings and metrics until its relay reports again. */
  @DeleteMapping("/{source}")
  @AnsweredBy(AnsweredBy.RouteTarget.EACH_BROKER)
  @RequiresRole(Role.OPERATE)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void dismiss(
      @PathVariable String source, @RequestParam(required = false) @Nullable String reason) {
    caller.recordReason(reason);
    if (!admin().dismiss(source)) {
      throw notFound(source);
    }
  }

  static ApiException notFound(String source) {
    return ApiException.notFound(
        "OUTBOX_NOT_FOUND",
        "There is no outbox with the source " + source,
        "List the outboxes with './mq outbox list'.");
  }

  private OutboxAdmin admin() {
    return brokers.current().outboxes().admin();
  }

  /**
   * Keeps each source's latest report. Every broker gets the reports, so one response is enough.
   */
  static final class LatestReports implements MergeFunction {

    @Override
    public BrokerResponse merge(ScatterGather request) {
      List<BrokerResponse> responses = request.brokers().stream().map(request::send).toList();
      BinaryOperator<OutboxView> later =
          BinaryOperator.maxBy(Comparator.comparing(OutboxView::reportedAt));
      Map<String, OutboxView> latest = new TreeMap<>();
      responses.stream()
          .filter(BrokerResponse::ok)
          .flatMap(it -> it.read(OutboxList.class).outboxes().stream())
          .forEach(it -> latest.merge(it.source(), it, later));
      return responses.stream().anyMatch(BrokerResponse::ok)
          ? BrokerResponse.merged(new OutboxList(List.copyOf(latest.values())), responses)
          : responses.getFirst();
    }
  }

  /** Changes the owner on every broker that knows the source. */
  static final class AssignedWhereKnown implements MergeFunction {

    @Override
    public BrokerResponse merge(ScatterGather request) {
      return MergeFunction.combine(request, OutboxOwner.class, (first, _) -> first);
    }
  }
}
