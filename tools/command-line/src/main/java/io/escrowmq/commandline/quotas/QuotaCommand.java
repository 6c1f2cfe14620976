package io.escrowmq.commandline.quotas;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.LimitOption;
import io.escrowmq.commandline.rest.PagedQueries;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.server.files.SizeParser;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Lists and changes quotas through the REST API. */
@Command(
    name = "quota",
    description =
        "Limits the message rates of users and topics, and the connections of users. Each broker enforces a quota on its own traffic.")
public final class QuotaCommand extends ParentCommand {

  private static final String PATH = "/api/v1/quotas";
  private static final int MAX_PAGE = 500;
  private static final int MAX_ATTEMPTS = 10;

  /**
   * Represents the option value {@code default}, which removes a limit. A real limit is never 0.
   */
  private static final long INHERITED = 0;

  static final class EntityOptions {
    @Option(
        names = "--user",
        required = true,
        paramLabel = "USER",
        description = "One user, with all of the user's clients together")
    @Nullable String user;

    @Option(
        names = "--topic",
        required = true,
        paramLabel = "TOPIC",
        description = "One topic, with all of its clients together")
    @Nullable String topic;

    @Option(names = "--default-user", required = true, description = "The default for each user")
    boolean defaultUser;

    @Option(names = "--default-topic", required = true, description = "The default for each topic")
    boolean defaultTopic;

    QuotaEntity entity() {
      if ("".equals(user) || "".equals(topic)) {
        throw new IllegalArgumentException(
            "The name is empty. For the default, use --default-user or --default-topic.");
      }
      return user != null || defaultUser
          ? QuotaEntity.user(Objects.requireNonNullElse(user, ""))
          : QuotaEntity.topic(Objects.requireNonNullElse(topic, ""));
    }
  }

  static final class LimitOptions {
    @Option(
        names = "--messages-in",
        paramLabel = "N",
        converter = CountConverter.class,
        description = "Messages per second that clients send")
    @Nullable Long messagesIn;

    @Option(
        names = "--bytes-in",
        paramLabel = "SIZE",
        converter = BytesConverter.class,
        description = "Bytes per second that clients send, for example 10MB")
    @Nullable Long bytesIn;

    @Option(
        names = "--messages-out",
        paramLabel = "N",
        converter = CountConverter.class,
        description = "Messages per second that consumers receive")
    @Nullable Long messagesOut;

    @Option(
        names = "--bytes-out",
        paramLabel = "SIZE",
        converter = BytesConverter.class,
        description = "Bytes per second that consumers receive")
    @Nullable Long bytesOut;

    @Option(
        names = "--connections",
        paramLabel = "N",
        converter = CountConverter.class,
        description = "Open connections of a user")
    @Nullable Long connections;

    Map<String, Object> fields() {
      return RestFields.of(
          "messagesIn",
          messagesIn,
          "bytesIn",
          bytesIn,
          "messagesOut",
          messagesOut,
          "bytesOut",
          bytesOut,
          "connections",
          connections);
    }
  }

  static final class CountConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return limit(text, "a whole number", Long::parseLong);
    }
  }

  static final class BytesConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return limit(
          text,
          "a size such as 512KB or 10MB",
          it -> it.matches("[0-9]+") ? Long.parseLong(it) : SizeParser.parse(it));
    }
  }

  private static long limit(String text, String expected, ToLongFunction<String> parser) {
    String value = text.strip();
    if (value.equalsIgnoreCase("unlimited")) {
      return QuotaLimits.UNLIMITED;
    }
    if (value.equalsIgnoreCase("default")) {
      return INHERITED;
    }
    String problem =
        "'%s' is not a limit. Use %s above 0, 'unlimited' or 'default'.".formatted(text, expected);
    long limit;
    try {
      limit = parser.applyAsLong(value);
    } catch (IllegalArgumentException | ArithmeticException _) {
      throw new TypeConversionException(problem);
    }
    if (limit < 1) {
      throw new TypeConversionException(problem);
    }
    return limit;
  }

  @Command(
      name = "list",
      description =
          "Lists the quotas. A dash is a limit that is inherited from the default, if there is one.")
  int list(@Mixin AdminApiClient api) {
    JsonNode answer = api.get(PATH);
    return answer.path("quotas").isEmpty()
        ? api.print(answer, "There are no quotas.")
        : api.print(answer, table().rows(answer.path("quotas"), QuotaCommand::cells));
  }

  @Command(
      name = "usage",
      description = "Shows the quota usage of recently active users and topics.")
  int usage(
      @Mixin AdminApiClient api,
      @Option(
              names = "--search",
              paramLabel = "TEXT",
              description = "Only names that contain this text")
          @Nullable String search,
      @Mixin LimitOption limit) {
    JsonNode answer =
        limit.fetch(api, PATH + "/usage", RestFields.of("search", search), "usage", MAX_PAGE);
    if (answer.path("usage").isEmpty()) {
      return api.print(answer, "No user or topic with a quota is active.");
    }
    return PagedQueries.print(
        api,
        answer,
        new ConsoleTable("TYPE", "NAME", "QUOTA", "LIMIT", "NOW", "DELAYED", "REFUSED", "BROKER")
            .rows(
                answer.path("usage"),
                "type",
                "name",
                "quota",
                "limit",
                "current",
                "delayed",
                "refused",
                "broker?"));
  }

  @Command(
      name = "set",
      description =
          "Changes the given limits and keeps the others. A limit may also be 'unlimited', which overrides the default, or 'default', which removes the limit.")
  int set(
      @Mixin AdminApiClient api,
      @ArgGroup(multiplicity = "1") EntityOptions target,
      @Mixin LimitOptions options,
      @Mixin ReasonOption reason) {
    QuotaEntity entity = entityOf(target);
    if (options.fields().isEmpty()) {
      throw usageError("Name at least one limit, for example --messages-in 1000.");
    }
    for (int attempt = 1; ; attempt++) {
      try {
        return merge(api, entity, options, reason);
      } catch (CliException e) {
        // The user has seen no limit, so the change applies to a concurrent change's result too.
        if (!e.errorCode().equals("VERSION_CHANGED") || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static int merge(
      AdminApiClient api, QuotaEntity entity, LimitOptions options, ReasonOption reason) {
    JsonNode stored = stored(api, entity);
    Map<String, Object> limits = new LinkedHashMap<>();
    stored
        .path("limits")
        .properties()
        .forEach(it -> limits.put(it.getKey(), it.getValue().asLong()));
    limits.putAll(options.fields());
    limits.values().removeIf(value -> value.equals(INHERITED));
    String version = stored.isMissingNode() ? "none" : stored.path("version").asString(null);
    String path =
        path(entity)
            + AdminApiClient.queryString(RestFields.of("version", version, "reason", reason.text));
    if (limits.isEmpty()) {
      return remove(api, entity, path);
    }
    JsonNode quota = api.send("PUT", path, limits);
    return api.print(quota, table().row(cells(quota).toArray()));
  }

  @Command(name = "delete", description = "Removes all limits of a user, a topic or a default.")
  int delete(
      @Mixin AdminApiClient api,
      @ArgGroup(multiplicity = "1") EntityOptions target,
      @Mixin ReasonOption reason) {
    QuotaEntity entity = entityOf(target);
    return remove(api, entity, path(entity) + reason.query());
  }

  private static int remove(AdminApiClient api, QuotaEntity entity, String path) {
    JsonNode _ = api.send("DELETE", path, null);
    return api.done("Deleted the quota of " + entity.text() + ".");
  }

  private QuotaEntity entityOf(EntityOptions target) {
    try {
      return target.entity();
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    }
  }

  private static JsonNode stored(AdminApiClient api, QuotaEntity entity) {
    return api.get(PATH)
        .path("quotas")
        .valueStream()
        .filter(it ->
            it.path("type").asString().equals(entity.type().label())
                && it.path("name").asString().equals(entity.name()))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  private static String path(QuotaEntity entity) {
    String type = entity.type().label() + "s";
    return PATH
        + (entity.isDefault()
            ? "/defaults/" + type
            : "/" + type + "/" + AdminApiClient.encode(entity.name()));
  }

  private static ConsoleTable table() {
    return new ConsoleTable(
        "TYPE",
        "NAME",
        "MESSAGES IN/S",
        "BYTES IN/S",
        "MESSAGES OUT/S",
        "BYTES OUT/S",
        "CONNECTIONS");
  }

  private static List<String> cells(JsonNode quota) {
    String name = quota.path("name").asString();
    String note = quota.path("exists").asBoolean() ? "" : " (does not exist)";
    List<String> cells =
        new ArrayList<>(
            List.of(quota.path("type").asString(), name.isEmpty() ? "(default)" : name + note));
    for (String field :
        List.of("messagesIn", "bytesIn", "messagesOut", "bytesOut", "connections")) {
      JsonNode limit = quota.path("limits").path(field);
      cells.add(
          limit.asLong(INHERITED) == QuotaLimits.UNLIMITED ? "unlimited" : limit.asString("-"));
    }
    return cells;
  }
}
