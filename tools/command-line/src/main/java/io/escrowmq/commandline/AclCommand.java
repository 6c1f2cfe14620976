package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;

@Command(name = "acl", description = "Manages the permissions of users and directory groups.")
final class AclCommand extends ParentCommand {
  private static final String PATH = "/api/v1/permissions";

  enum Action {
    PUB,
    SUB,
    CREATE,
    UPDATE,
    DELETE,
    GET,
    LIST,
    ALL
  }

  static final class ActionConverter implements ITypeConverter<Action> {

    @Override
    public Action convert(String text) {
      try {
        return Action.valueOf(text.toUpperCase(Locale.ROOT));
      } catch (IllegalArgumentException _) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is not an action. Use sub to consume, pub to send, or create, update,"
                + " delete, get, list or all. Example arguments: app Topic:orders pub,sub");
      }
    }
  }

  static final class PermissionOptions {

    @Parameters(
        index = "0",
        paramLabel = "USER",
        description =
            "A user, sso/NAME for a directory user, sso-group/NAME for a directory group, or '*' for the device paths of all users")
    String user = "";

    @Parameters(
        index = "1",
        paramLabel = "RESOURCE",
        description =
            "For example Topic:orders, Topic:orders*, Group:billing, Group:*, Cluster:*; for devices also Topic:dev/%%u and Path:plant/+/temp")
    String resource = "";

    @Parameters(
        index = "2",
        arity = "1",
        converter = ActionConverter.class,
        split = ",",
        paramLabel = "ACTION",
        description = "Comma-separated list of pub, sub, create, update, delete, get, list, all")
    List<Action> actions = List.of();

    @Option(
        names = "--from",
        split = ",",
        paramLabel = "ADDRESS",
        description = "Applies only to these source addresses, for example 10.0.0.0/8")
    List<String> addresses = List.of();

    @Mixin ReasonOption reasonOption = new ReasonOption();
  }

  @Command(name = "list", description = "Lists the entries of all users and directory groups.")
  int list(@Mixin AdminApiClient api) {
    JsonNode response = api.get(PATH);
    ConsoleTable table = new ConsoleTable("USER", "RESOURCE", "DECISION", "ACTIONS", "FROM");
    response
        .path("permissions")
        .forEach(list -> addRows(table, list, List.of(list.path("subject").asString())));
    return api.print(response, table);
  }

  @Command(name = "show", description = "Shows a user's access control list.")
  int show(@Mixin AdminApiClient api, @Parameters(paramLabel = "USER") String user) {
    return print(api, find(api, user));
  }

  @Command(
      name = "allow",
      description = "Allows actions on a resource, replacing an earlier denial.")
  int allow(@Mixin AdminApiClient api, @Mixin PermissionOptions permissionOptions) {
    return decide(api, permissionOptions, "ALLOW");
  }

  @Command(
      name = "deny",
      description =
          "Denies actions on a resource. Anything not allowed is denied by default; use"
              + " this for exceptions to a broader entry.")
  int deny(@Mixin AdminApiClient api, @Mixin PermissionOptions permissionOptions) {
    return decide(api, permissionOptions, "DENY");
  }

  @Command(name = "delete", description = "Removes a user's entries for exactly this resource.")
  int remove(
      @Mixin AdminApiClient api,
      @Parameters(index = "0", paramLabel = "USER") String user,
      @Parameters(index = "1", paramLabel = "RESOURCE") String resource,
      @Option(
              names = "--decision",
              paramLabel = "allow|deny",
              description = "Only the entry with this decision")
          PolicyEntry.@Nullable Decision decision,
      @Option(
              names = "--from",
              split = ",",
              paramLabel = "ADDRESS",
              description = "With --decision: the source addresses of the entry")
          @Nullable List<String> addresses,
      @Mixin ReasonOption reasonOption) {
    if (decision == null && addresses != null) {
      throw CliException.usage(
          "--from needs --decision", "Add --decision allow or --decision deny.");
    }
    Set<String> from = addresses == null ? Set.of() : Set.copyOf(addresses);
    List<JsonNode> entries =
        find(api, user)
            .path("entries")
            .valueStream()
            .filter(it -> isAbout(it, resource))
            .filter(it ->
                decision == null
                    || (it.path("decision").asString().equals(decision.name())
                        && from.equals(Set.copyOf(addresses(it)))))
            .toList();
    if (entries.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "user " + user + " has no ACL entry for " + resource,
          "List the user's entries with './mq acl show " + user + "'.");
    }
    return change(api, "/remove", user, entries, reasonOption);
  }

  private static int decide(
      AdminApiClient api, PermissionOptions permissionOptions, String decision) {
    Map<String, Object> entry =
        RestFields.of(
            "resource",
            permissionOptions.resource,
            "actions",
            permissionOptions.actions,
            "decision",
            decision,
            "addresses",
            permissionOptions.addresses);
    return change(
        api, "/add", permissionOptions.user, List.of(entry), permissionOptions.reasonOption);
  }

  private static boolean isAbout(JsonNode entry, String resource) {
    // Compare parsed patterns: a resource's type (Topic, Group) is case-insensitive, but its name
    // is case-sensitive.
    return ResourcePattern.parse(entry.path("resource").asString())
        .equals(ResourcePattern.parse(resource));
  }

  private static List<String> addresses(JsonNode entry) {
    return JsonText.list(entry.path("addresses"));
  }

  private static int change(
      AdminApiClient api, String operation, String user, List<?> entries, ReasonOption why) {
    Map<String, Object> body =
        RestFields.of("subject", user, "entries", entries, "reason", why.text);
    return print(api, api.send("POST", PATH + operation, body));
  }

  static int print(AdminApiClient api, JsonNode rights) {
    if (rights.path("entries").isEmpty() && rights.path("defaults").isEmpty()) {
      return api.print(rights, "no access control list");
    }
    return api.print(
        rights,
        addRows(new ConsoleTable("RESOURCE", "DECISION", "ACTIONS", "FROM"), rights, List.of()));
  }

  private static ConsoleTable addRows(
      ConsoleTable table, JsonNode rights, List<String> firstCells) {
    return table
        .rows(
            rights.path("entries"),
            it -> Stream.concat(firstCells.stream(), cells(it, "")).toList())
        .rows(
            rights.path("defaults"),
            it -> Stream.concat(firstCells.stream(), cells(it, " (default)")).toList());
  }

  private static Stream<String> cells(JsonNode entry, String note) {

    List<String> from = addresses(entry);
    return Stream.of(
        entry.path("resource").asString(),
        entry.path("decision").asString().toLowerCase(Locale.ROOT) + note,
        JsonText.joined(entry.path("actions")),
        from.isEmpty() ? "everywhere" : String.join(", ", from));
  }

  private static JsonNode find(AdminApiClient api, String user) {
    return user.contains("/")
        ? api.get(PATH, RestFields.of("subject", user)).path("permissions").path(0)
        : api.get(UserCommand.path(user) + "/rights");
  }
}
