package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.common.SecretOptions;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.storage.OwnCommand;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq link}: the links between this site and other sites. */
@Command(name = "link", description = "Allows, inspects and repairs the links to other sites.")
final class LinkCommand extends ParentCommand {

  private static final String PATH = "/api/v1/links";

  /** The permissions of a site. */
  static final class AllowOptions {
    @Option(
        names = "--up",
        split = ",",
        paramLabel = "TOPIC[/PATH]",
        description = "Topics or paths of this server to which the site may send")
    List<String> up = new ArrayList<>();

    @Option(
        names = "--down",
        split = ",",
        paramLabel = "TOPIC",
        description = "Topics of this server that the site may read")
    List<String> down = new ArrayList<>();
  }

  /** Identifies a stopped queue. */
  static final class QueueSelector {
    @Parameters(index = "0", paramLabel = "SITE")
    String site = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic at the source")
    String topic = "";

    @Parameters(index = "2", paramLabel = "QUEUE")
    int queue;

    @Option(
        names = "--direction",
        paramLabel = "inbound|outbound",
        description = "Required if the queue is stopped in both directions")
    @Nullable String direction;

    @Option(
        names = "--source-broker",
        paramLabel = "NAME",
        description = "Required if the queue is stopped on several source brokers")
    @Nullable String sourceBroker;

    boolean matches(JsonNode it) {
      return it.path("skippable").asBoolean()
          && it.path("topic").asString().equals(topic)
          && it.path("queue").asInt() == queue
          && (direction == null || it.path("direction").asString().equalsIgnoreCase(direction))
          && (sourceBroker == null || it.path("sourceBroker").asString().equals(sourceBroker));
    }
  }

  @Command(
      name = "allow",
      description = {
        "Lets a site connect: creates its user, adds to its permissions, and creates missing topics with one queue.",
        "A new site needs a secret, which is prompted for unless --secret-file is given."
      })
  int allow(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "SITE") String site,
      @Mixin AllowOptions topics,
      @Mixin SecretOptions secret,
      @Mixin ReasonOption reason) {
    Map<String, Object> body =
        RestFields.of(
            "up",
            topics.up,
            "down",
            topics.down,
            "reason",
            reason.text,
            "secret",
            secret.isRequested() ? secret.read(site) : null);
    JsonNode response;
    try {
      response = api.send("PUT", path(site), body);
    } catch (CliException e) {
      if (!e.errorCode().equals("SECRET_REQUIRED")) {
        throw e;
      }
      body.put("secret", secret.read(site));
      response = api.send("PUT", path(site), body);
    }
    if (!response.path("enforced").asBoolean()) {
      api.err()
          .println("mq: this server has no authentication, so every site may copy every topic");
    }
    String created = JsonText.joined(response.path("createdTopics"));
    return api.print(
        response, "allowed " + site + (created.isEmpty() ? "" : "; created the topics " + created));
  }

  @Command(
      name = "list",
      description = "Lists all sites with their state, waiting messages and free disk space.")
  int list(@Mixin AdminApiClient api) {
    JsonNode response = api.get(PATH);
    return api.print(
        response,
        new ConsoleTable(
                "SITE",
                "STATE",
                "INBOUND",
                "OUTBOUND",
                "OLDEST",
                "DISK FREE",
                "VERSION",
                "PROBLEMS")
            .rows(
                response.path("links"),
                it ->
                    List.of(
                        it.path("site").asString(),
                        state(it),
                        it.path("inbound"),
                        it.path("outbound"),
                        oldest(it),
                        size(it.at("/server/freeBytes")),
                        it.at("/server/version").asString(),
                        it.path("problems")
                            .valueStream()
                            .map(problem -> problem.path("code").asString())
                            .distinct()
                            .collect(Collectors.joining(",")))));
  }

  @Command(
      name = "show",
      description = "Shows a site's queues, the cause of each stop, and the remedy.")
  int show(@Mixin AdminApiClient api, @Parameters(paramLabel = "SITE") String site) {
    JsonNode link = api.get(path(site));
    return api.print(
        link,
        out -> {
          out.println(site + ": " + state(link));
          if (!link.path("error").asString().isEmpty()) {
            out.println("  " + link.path("error").asString());
          }
          link.path("problems")
              .forEach(it ->
                  out.println(
                      "  " + it.path("code").asString() + ": " + it.path("text").asString()));
          out.println();
          new ConsoleTable(
                  "DIRECTION",
                  "SOURCE BROKER",
                  "TOPIC",
                  "QUEUE",
                  "POSITION",
                  "WAITING",
                  "OLDEST",
                  "MISSED")
              .rows(
                  link.path("queues"),
                  it ->
                      List.of(
                          it.path("direction").asString(),
                          it.path("sourceBroker").asString(),
                          it.path("topic").asString(),
                          it.path("queue"),
                          it.path("position"),
                          it.path("waiting"),
                          oldest(it),
                          it.path("missed")))
              .print(out);
          link.path("queues")
              .valueStream()
              .filter(it -> !it.path("stopReason").asString().isEmpty())
              .forEach(it -> printStop(out, site, it));
        });
  }

  private static void printStop(PrintWriter out, String site, JsonNode queue) {
    out.println();
    out.println("stopped at " + message(queue) + ": " + queue.path("stopReason").asString());
    out.println(
        OwnCommand.in(
            queue.path("skippable").asBoolean()
                ? ("  The link resumes when the cause is fixed. Or skip the message: ./mq link"
                        + " skip %s '%s' %s")
                    .formatted(site, queue.path("topic").asString(), queue.path("queue"))
                : "  Choose where to continue: ./mq link resume " + site + " --from TIME"));
  }

  @Command(
      name = "skip",
      description =
          "Skips the message that blocks a queue. The message is never copied. Asks for"
              + " confirmation.")
  int skip(@Mixin AdminApiClient api, @Mixin QueueSelector selector, @Mixin ChangeOptions change) {
    List<JsonNode> stopped =
        api.get(path(selector.site))
            .path("queues")
            .valueStream()
            .filter(selector::matches)
            .toList();
    if (stopped.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "no message stops queue %s of topic %s".formatted(selector.queue, selector.topic),
          "List the stopped queues with './mq link show " + selector.site + "'.");
    }
    if (stopped.size() > 1) {
      throw CliException.usage(
          "several stopped queues have this topic and number",
          "Add --direction or --source-broker.");
    }
    JsonNode queue = stopped.getFirst();
    if (change.preview) {
      return api.print(queue, "would skip " + message(queue));
    }
    change.confirmation.require(
        "skip " + message(queue) + "? The message will never be copied.", "nothing was skipped");
    Map<String, Object> body = RestFields.of("reason", change.reason);
    List.of("direction", "sourceBroker", "topic", "queue", "position")
        .forEach(field -> body.put(field, queue.path(field)));
    return api.print(
        api.send("POST", path(selector.site) + "/skip", body),
        "the link skips " + message(queue) + " at its next retry");
  }

  @Command(
      name = "replay",
      description = {
        "Copies a compacted topic of this site to another site again.",
        "The site's consumers receive every value again, and values that were changed only there are replaced."
      })
  int replay(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "SITE") String site,
      @Parameters(paramLabel = "TOPIC") String topic,
      @Mixin ReasonOption reason) {
    String query = AdminApiClient.queryString(RestFields.of("reason", reason.text));
    return api.print(
        api.send(
            "POST",
            path(site) + "/topics/" + AdminApiClient.encode(topic) + "/replay" + query,
            null),
        "the link copies " + topic + " to " + site + " again");
  }

  @Command(
      name = "resume",
      description = {
        "Restarts the queues whose source no longer matches the copied messages or is unreadable, or accepts a refused server.",
        "A time that is too early repeats messages; a time that is too late omits messages."
      })
  int resume(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "SITE") String site,
      @Option(
              names = "--from",
              required = true,
              paramLabel = "TIME",
              description =
                  "The store time at the source from which to copy, for example 2026-03-01T12:00:00Z")
          String from,
      @Mixin ReasonOption reason) {
    return api.print(
        api.send(
            "POST", path(site) + "/resume", RestFields.of("from", from, "reason", reason.text)),
        "the link resumes from " + from + " at its next retry");
  }

  @Command(
      name = "delete",
      description = "Removes a site with its user and its consumer group. Asks for confirmation.")
  int remove(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "SITE") String site,
      @Option(
              names = "--forget",
              description =
                  "Also delete the positions. If the site returns, some messages may arrive twice")
          boolean forget,
      @Mixin ChangeOptions change) {
    String removed =
        "the site "
            + site
            + (forget ? " with its user, group and positions" : " with its user and group")
            + uncopied(api, site);
    if (change.preview) {
      return api.print(api.get(path(site)), "would remove " + removed);
    }
    change.confirmation.require("remove " + removed + "?", site + " was not removed");
    api.send(
        "DELETE",
        path(site)
            + AdminApiClient.queryString(RestFields.of("forget", forget, "reason", change.reason)),
        null);
    return api.done("removed " + removed);
  }

  /** Describes the messages that wait for a site. A site with only a user has no link to show. */
  private static String uncopied(AdminApiClient api, String site) {
    try {
      long waiting = api.get(path(site)).path("outbound").asLong(0);
      return waiting == 0
          ? ""
          : " (%s uncopied messages stay only for their topics' retention)".formatted(waiting);
    } catch (CliException e) {
      return e.exitCode() == ExitCode.NOT_FOUND
          ? ""
          : " (the number of uncopied messages is unknown: %s)".formatted(e.getMessage());
    }
  }

  @Command(
      name = "release",
      description = {
        "Allows sends to a topic that is mirrored from RocketMQ, after the link has"
            + " caught up.",
        "Move all consumer groups of the topic first."
      })
  int release(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "TOPIC") String topic,
      @Mixin ReasonOption reason) {
    return api.print(
        api.send(
            "POST",
            PATH + "/topics/" + AdminApiClient.encode(topic) + "/release" + reason.query(),
            Map.of()),
        topic + " accepts sends; move its producers");
  }

  private static String message(JsonNode queue) {
    return "offset %s of the %s queue %s of topic %s"
        .formatted(
            queue.path("position"),
            queue.path("direction").asString(),
            queue.path("queue"),
            queue.path("topic").asString());
  }

  private static String state(JsonNode link) {
    if (link.path("connected").asBoolean()) {
      return "connected";
    }
    return link.has("lastContact")
        ? "last contact " + link.path("lastContact").asString().replaceFirst("\\.\\d+Z", "Z")
        : "never connected";
  }

  private static String oldest(JsonNode it) {
    return it.path("oldestAgeMs").asLong() == 0 ? "-" : JsonText.age(it.path("oldestAgeMs"));
  }

  private static String size(JsonNode bytes) {
    return bytes.asLong() < 0 ? "-" : JsonText.size(bytes);
  }

  private static String path(String site) {
    return PATH + "/" + AdminApiClient.encode(site);
  }
}
