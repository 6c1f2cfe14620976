package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.security.Role;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Messages that wait for their delivery time. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/delayed")
record DelayedController(BrokerResolver brokers) {

  /**
   * The filter for delayed messages.
   *
   * @param topic absent for all topics except retry topics, whose messages wait for redelivery
   */
  record DelayedQuery(@Nullable String topic, @Nullable Integer limit, @Nullable String cursor) {}

  /** A delayed message. */
  record DelayedView(
      String topic, String uniqueId, List<String> keys, Instant heldAt, Instant dueAt) {

    static DelayedView of(MessageDesk.DelayedMessage it) {
      return new DelayedView(
          it.topic(),
          it.uniqueKey(),
          it.keys(),
          Instant.ofEpochMilli(it.heldAtMs()),
          Instant.ofEpochMilli(it.dueAtMs()));
    }
  }

  /**
   * A page of delayed messages, soonest first.
   *
   * @param total the total number of delayed messages
   * @param scanned the number of messages that were scanned for this response
   * @param complete false if there are more; continue with {@code nextCursor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Delayed(
      long total,
      List<DelayedView> messages,
      long scanned,
      boolean complete,
      @Nullable String nextCursor) {}

  /** Lists the messages that wait for their delivery time, soonest first. */
  @GetMapping
  Delayed list(DelayedQuery query) {
    MessageDesk.DelayedPage page =
        brokers
            .current()
            .operations()
            .messageAdmin()
            .delayed(
                Optional.ofNullable(query.topic()).filter(it -> !it.isBlank()),
                Optional.ofNullable(query.cursor()).filter(it -> !it.isBlank()),
                MessageRequestValidator.limit(query.limit()));
    return new Delayed(
        page.total(),
        page.messages().stream().map(DelayedView::of).toList(),
        page.scanned(),
        page.cursor().isEmpty(),
        page.cursor().orElse(null));
  }
}
