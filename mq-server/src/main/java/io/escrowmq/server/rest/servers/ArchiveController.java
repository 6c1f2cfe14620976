package io.escrowmq.server.rest.servers;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.archive.ArchiveProblem;
import io.escrowmq.archive.ArchivedTopic;
import io.escrowmq.archive.VerificationPage;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.ResultPage;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.StorageException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Reports and manages the archive in object storage. Each broker has its own archive. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/archive")
record ArchiveController(BrokerResolver brokers, RestCaller caller) {

  /**
   * A broker's archive.
   *
   * @param archiveId the name of the broker's folder in the bucket
   */
  record ArchiveView(String broker, String url, String archiveId, List<ArchiveProblem> problems) {}

  /**
   * A page of the brokers' archives; empty if the server has no archive.
   *
   * @param nextCursor the cursor of the next page; absent on the last page
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ArchiveList(List<ArchiveView> archives, @Nullable String nextCursor) {}

  /**
   * A page of the topics with archived or waiting messages.
   *
   * @param nextCursor the cursor of the next page; absent on the last page
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ArchivedTopicList(List<ArchivedTopic> topics, @Nullable String nextCursor) {}

  /** Lists the address and the problems of each broker's archive. */
  @GetMapping
  @MergedBy(ArchiveMerges.ArchivePages.class)
  ArchiveList list(
      @RequestParam(defaultValue = "100") int limit,
      @RequestParam(required = false) @Nullable String cursor) {
    String broker = brokers.current().identity().name();
    ResultPage<ArchiveView> page =
        ResultPage.of(
            brokers
                .archive()
                .map(it -> new ArchiveView(broker, it.url(), it.archiveId(), it.problems()))
                .stream()
                .toList(),
            ResultPage.PageRequest.of(limit, cursor, null),
            ArchiveView::broker,
            ArchiveView::broker);
    return new ArchiveList(page.entries(), page.nextCursor());
  }

  /**
   * Lists for each topic how many messages are archived, and how many wait for their upload.
   *
   * @param unknown true to scan the bucket too, and include topics that have objects of which the
   *     store has no record
   */
  @GetMapping("/topics")
  @MergedBy(ArchiveMerges.TopicPages.class)
  ArchivedTopicList topics(
      @RequestParam(defaultValue = "100") int limit,
      @RequestParam(required = false) @Nullable String cursor,
      @RequestParam(required = false) @Nullable String search,
      @RequestParam(defaultValue = "false") boolean unknown) {
    ResultPage<ArchivedTopic> page =
        ResultPage.of(
            call(unknown ? ArchiveAdmin::topicsWithUnknown : ArchiveAdmin::topics),
            ResultPage.PageRequest.of(limit, cursor, search),
            ArchivedTopic::topic,
            ArchivedTopic::topic);
    return new ArchivedTopicList(page.entries(), page.nextCursor());
  }

  /**
   * Downloads the next batch of a topic's archived objects, and compares them with the store's
   * records of those objects.
   *
   * @param from the member {@code next} of the previous response
   */
  @PostMapping("/topics/{topic}/verify")
  @MergedBy(ArchiveMerges.Verification.class)
  @RequiresRole(Role.OPERATE)
  VerificationPage verify(@PathVariable String topic, @RequestParam(defaultValue = "0") long from) {
    if (from <= 0) {
      requireKnown(topic);
    }
    return call(archive -> archive.verify(topic, from, false));
  }

  /** Deletes the objects that failed uploads of this store have left in a topic's folder. */
  @DeleteMapping("/topics/{topic}/unknown-objects")
  @MergedBy(ArchiveMerges.UnknownDeletion.class)
  @RequiresRole(Role.ADMIN)
  VerificationPage deleteUnknown(@PathVariable String topic) {
    requireToDelete(topic);
    requireKnown(topic);
    VerificationPage result = call(archive -> archive.verify(topic, Long.MAX_VALUE, true));
    audit("archive.delete-unknown", topic, Map.of("objects", result.deleted().size()));
    return result;
  }

  /**
   * Makes a restored or copied store the owner of the archive, so that it may upload and delete
   * objects. The original store must never run again.
   */
  @PostMapping("/take")
  @AnsweredBy(AnsweredBy.RouteTarget.EACH_BROKER)
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void take(@RequestParam(required = false) @Nullable String reason) {
    caller.recordReason(reason);
    if (call(ArchiveAdmin::takeOver)) {
      audit("archive.take", call(ArchiveAdmin::archiveId), Map.of());
    }
  }

  /**
   * Stops archiving a topic. Consumers lose the messages that only the archive has.
   *
   * @param expected the most archived messages that each broker may drop, as in {@code messages} of
   *     the list of archived topics; none if absent
   */
  @DeleteMapping("/topics/{topic}")
  @AnsweredBy(AnsweredBy.RouteTarget.EACH_BROKER)
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void drop(
      @PathVariable String topic,
      @RequestParam(required = false) @Nullable Long expected,
      @RequestParam(required = false) @Nullable String reason) {
    caller.recordReason(reason);
    requireToDelete(topic);
    requireKnown(topic);
    long archived =
        call(ArchiveAdmin::topics).stream()
            .filter(it -> it.topic().equals(topic))
            .mapToLong(ArchivedTopic::messages)
            .sum();
    MessageLossGuard.require(expected, archived, "archived messages of " + topic);
    long lost = call(archive -> archive.drop(topic));
    audit("archive.drop", topic, Map.of("messages", lost));
  }

  private void requireToDelete(String topic) {
    brokers.current().authority().require(new Need(Resource.topic(topic), Action.DELETE));
  }

  private void requireKnown(String topic) {
    if (!call(archive -> archive.contains(topic))) {
      throw ApiException.notFound(
          "TOPIC_NOT_FOUND",
          "The archive has no topic " + topic,
          "List the topics with './mq archive status'.");
    }
  }

  private void audit(String action, String subject, Map<String, ?> details) {
    brokers.current().operations().auditLog().note(action, subject, details);
  }

  private <T> T call(Function<ArchiveAdmin, T> operation) {
    ArchiveAdmin archive =
        brokers
            .archive()
            .orElseThrow(() ->
                ApiException.notFound(
                    "ARCHIVE_NOT_FOUND",
                    "This server has no archive",
                    "Set escrowmq.archive.url: docs/operating/archive.md."));
    try {
      return operation.apply(archive);
    } catch (StorageException e) {
      throw BrokerExceptions.of(e);
    } catch (ArchiveException e) {
      throw e.reason() == ArchiveException.Reason.REFUSED
          ? ApiException.conflict("ARCHIVE_NOT_TAKEN", e.getMessage(), e.remedy())
          : ApiException.unavailable("ARCHIVE_UNREACHABLE", e.getMessage(), e.remedy());
    }
  }
}
