package io.escrowmq.server.rest.links;

import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.TimeParameters;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Shows, allows and repairs the links to other sites. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/links")
record LinkController(
    BrokerResolver brokers, ScopeResolver scopes, RestCaller caller, TimeSource time) {

  /** All linked sites, in name order. */
  record LinkList(List<LinkView> links) {}

  /**
   * The permissions to add for a site. In a name, {@code {site}} stands for the site's name.
   *
   * @param up the topics or paths to which the site may send
   * @param down the topics that the site may read
   * @param secret required for a new site if authentication is enabled
   */
  record SiteRequest(
      @Nullable List<String> up,
      @Nullable List<String> down,
      @Nullable String secret,
      @Nullable String reason) {
    @Override
    public String toString() {
      return "SiteRequest[" + up + ", " + down + "]";
    }
  }

  /**
   * An allowed site.
   *
   * @param enforced false if authentication is disabled, so that any site may copy any topic
   */
  record SiteAllowed(String site, List<String> createdTopics, boolean enforced) {}

  /**
   * Identifies the message to skip. Copy the values from the stopped queue in the site's details.
   */
  record LinkSkipRequest(
      @Nullable String direction,
      @Nullable String sourceBroker,
      @Nullable String topic,
      @Nullable Integer queue,
      @Nullable Long position,
      @Nullable String reason) {}

  /**
   * The point from which a link resumes copying.
   *
   * @param from the store time at the source from which messages are copied
   */
  record LinkResumeRequest(@Nullable String from, @Nullable String reason) {}

  /** Lists all sites with their backlogs and problems. */
  @GetMapping
  @MergedBy(LinkMerges.ListMerge.class)
  LinkList list() {
    return new LinkList(admin().list().stream().map(it -> LinkView.of(it, List.of())).toList());
  }

  /** Shows a site with its queues. */
  @GetMapping("/{site}")
  @MergedBy(LinkMerges.SiteMerge.class)
  LinkView show(@PathVariable String site) {
    LinkStatus status = status(site);
    String broker = brokers.current().identity().name();
    return LinkView.of(
        status, status.queues().stream().map(it -> LinkView.LinkQueue.of(it, broker)).toList());
  }

  /** Creates the site's user and missing topics, and adds to its permissions. */
  @PutMapping("/{site}")
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  @RequiresRole(Role.ADMIN)
  SiteAllowed allow(@PathVariable String site, @RequestBody SiteRequest request) {
    caller.recordReason(request.reason());
    return new SiteProvisioner(scopes.current(), site)
        .allow(names(request.up(), site), names(request.down(), site), request.secret());
  }

  private static List<String> names(@Nullable List<String> names, String site) {
    return names == null
        ? List.of()
        : names.stream()
            .map(it -> Objects.toString(it, "").strip().replace("{site}", site))
            .toList();
  }

  /** Deletes the site's user and consumer group, and with {@code forget} also its positions. */
  @DeleteMapping("/{site}")
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  @RequiresRole(Role.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void remove(
      @PathVariable String site,
      @RequestParam(defaultValue = "false") boolean forget,
      @RequestParam(required = false) @Nullable String reason) {
    caller.recordReason(reason);
    if (!new SiteProvisioner(scopes.current(), site).remove(forget)) {
      throw notFound(site);
    }
  }

  /** Skips the message that stops a queue. The message is never copied. */
  @PostMapping("/{site}/skip")
  @MergedBy(MergeFunction.FirstMatch.class)
  @RequiresRole(Role.OPERATE)
  LinkView.LinkQueue skip(@PathVariable String site, @RequestBody LinkSkipRequest request) {
    List<?> wanted =
        Arrays.<@Nullable Object>asList(
            request.direction(),
            request.sourceBroker(),
            request.topic(),
            request.queue(),
            request.position());
    if (wanted.contains(null)) {
      throw ApiException.invalid(
          "'direction', 'sourceBroker', 'topic', 'queue' and 'position' are required",
          "Copy them from the stopped queue in GET /api/v1/links/" + site + ".");
    }
    caller.recordReason(request.reason());
    for (LinkStatus.QueueStatus queue : status(site).queues()) {
      LinkView.LinkQueue view = LinkView.LinkQueue.of(queue, brokers.current().identity().name());
      if (view.skippable()
          && wanted.equals(
              List.of(
                  view.direction(),
                  view.sourceBroker(),
                  view.topic(),
                  view.queue(),
                  view.position()))) {
        admin().skip(site, queue);
        return view;
      }
    }
    throw notStopped("This message stops no queue", site);
  }

  /**
   * Restarts the queues whose source no longer matches the copied messages, or accepts a refused
   * server.
   */
  @PostMapping("/{site}/resume")
  @MergedBy(LinkMerges.SiteMerge.class)
  @RequiresRole(Role.OPERATE)
  LinkView resume(@PathVariable String site, @RequestBody LinkResumeRequest request) {
    long fromMs = TimeParameters.ms(time, "from", request.from(), -1);
    if (fromMs < 0) {
      throw ApiException.invalid(
          "'from' is required", "Specify a time such as 2026-03-01T12:00:00Z.");
    }
    caller.recordReason(request.reason());
    if (!admin().resume(status(site).site(), fromMs)) {
      throw notStopped("No queue waits to be resumed", site);
    }
    return show(site);
  }

  /** Copies a compacted topic of this site to the other site again, from its oldest message. */
  @PostMapping("/{site}/topics/{topic}/replay")
  @MergedBy(LinkMerges.SiteMerge.class)
  @RequiresRole(Role.OPERATE)
  LinkView replay(
      @PathVariable String site,
      @PathVariable String topic,
      @RequestParam(required = false) @Nullable String reason) {
    caller.recordReason(reason);
    if (!admin().replay(status(site).site(), topic)) {
      throw ApiException.notFound(
          "LINK_NOT_FOUND",
          "Site " + site + " does not read the topic " + topic + " from this site",
          "Run the command at the topic's source, with the name that the topic has there.");
    }
    return show(site);
  }

  /** A topic that accepts sends. */
  record ReleasedTopic(String topic) {}

  /** Opens a topic that is copied from RocketMQ for sends, after the link has caught up. */
  @PostMapping("/topics/{topic}/release")
  @MergedBy(MergeFunction.FirstMatch.class)
  @RequiresRole(Role.OPERATE)
  ReleasedTopic release(
      @PathVariable String topic, @RequestParam(required = false) @Nullable String reason) {
    caller.recordReason(reason);
    if (!admin().release(topic)) {
      throw ApiException.notFound(
          "LINK_NOT_FOUND",
          "No link copies the topic " + topic + " from RocketMQ",
          "Check the topic's name, and that the server has a link with kind=rocketmq.");
    }
    return new ReleasedTopic(topic);
  }

  private LinkStatus status(String site) {
    return admin().find(site).orElseThrow(() -> notFound(site));
  }

  private static ApiException notFound(String site) {
    return ApiException.notFound(
        "LINK_NOT_FOUND",
        "There is no link to the site " + site,
        "List the sites with './mq link list'.");
  }

  private static ApiException notStopped(String text, String site) {
    return ApiException.notFound(
        "LINK_NOT_STOPPED", text, "Check the current state with './mq link show " + site + "'.");
  }

  private LinkAdmin admin() {
    return brokers.current().links().admin();
  }
}
