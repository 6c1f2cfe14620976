package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Exports dead letters with their whole bodies. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/dead-letters/{group}/export")
record DeadLetterExportController(BrokerResolver brokers, TimeSource time) {

  private static final Pattern POSITION = Pattern.compile("(\\d{1,9})-(\\d{1,18})");

  /**
   * The dead letters to export.
   *
   * @param letter the queue and offset of one dead letter, for example {@code 0-17}; excludes the
   *     other parameters
   * @param topic the original topic
   * @param search a substring of the unique id, keys, tag or uncompressed body
   * @param error a substring of the class or message of the consumer's exception
   * @param from the earliest time of dead-lettering
   * @param to the latest time of dead-lettering
   */
  record ExportQuery(
      @Nullable String letter,
      @Nullable String topic,
      @Nullable String search,
      @Nullable String error,
      @Nullable String from,
      @Nullable String to,
      @Nullable String cursor) {}

  /**
   * A page of dead letters, oldest first. The properties name the original topic and the exception.
   *
   * @param complete false if there may be more; continue with {@code nextCursor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Page(List<MessageView> messages, boolean complete, @Nullable String nextCursor) {}

  /**
   * Returns the matching dead letters among the next 1000 or the next megabyte, and writes an audit
   * record. A page may be empty without being the last.
   *
   * @param group the consumer group
   */
  @GetMapping
  @MergedBy(DeadLetterListMerges.Export.class)
  Page export(@PathVariable String group, ExportQuery query) {
    BrokerServices broker = brokers.current();
    List<QueueId> queues = DeadLetterQueues.of(brokers, group);
    String letter = query.letter();
    Page page =
        letter == null ? matching(broker, queues, query) : single(broker, group, letter, query);
    if (!page.messages().isEmpty()) {
      // A reader has no permission to write audit records.
      brokers
          .unchecked()
          .operations()
          .auditLog()
          .note("dead-letter.export", group, Map.of("messages", page.messages().size()));
    }
    return page;
  }

  private static Page single(
      BrokerServices broker, String group, String letter, ExportQuery query) {
    Matcher position = POSITION.matcher(letter);
    if (!position.matches()
        || !query.equals(new ExportQuery(letter, null, null, null, null, null, null))) {
      throw MessageRequestValidator.invalid(
          "'letter' must have the form QUEUE-OFFSET, and excludes filters");
    }
    Message found =
        TopicBrowser.existing(
            broker.offsets(),
            TopicNames.deadLetterOf(group),
            Integer.parseInt(position.group(1)),
            Long.parseLong(position.group(2)));
    if (!new RemainingDeadLetters(broker, List.of(found.queueId())).test(found)) {
      throw NotFoundErrors.message(
          "the position " + letter + " among the dead letters of " + group);
    }
    return new Page(List.of(MessageView.withBody(found)), true, null);
  }

  private Page matching(BrokerServices broker, List<QueueId> queues, ExportQuery query) {
    String cursor = "".equals(query.cursor()) ? null : query.cursor();
    DeadLetterScanner scanner =
        new DeadLetterScanner(
            broker.offsets(),
            queues,
            new DeadLetterFilter(query.topic(), query.search(), query.error()),
            true,
            ResendCursor.of(
                cursor, broker.offsets(), queues, TimeRange.of(time, query.from(), query.to())));
    RemainingDeadLetters remaining = new RemainingDeadLetters(broker, queues);
    return scanner
        .next()
        .map(batch ->
            new Page(
                batch.messages().stream().filter(remaining).map(MessageView::withBody).toList(),
                false,
                scanner.position().text()))
        .orElse(new Page(List.of(), true, null));
  }
}
