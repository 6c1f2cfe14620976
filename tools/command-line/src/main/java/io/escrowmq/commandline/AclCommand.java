package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;

@Command(
    name = "acl",
    description = "Manages users' permissions on topics, groups and the cluster.")
final class AclCommand extends ParentCommand {

  enum Action {
    PUB,
    SUB,
    CREATE,
    UPDATE,
    DELETE,
    GET,
    LIST,
    ALL;

    private static Set<Action> of(JsonNode entry) {
      Set<Action> actions = new LinkedHashSet<>();
      entry
          .path("actions")
          .forEach(it -> actions.add(valueOf(it.asString().toUpperCase(Locale.ROOT))));
      return actions;
    }

    /** Expands ALL into the individual actions, so that one action can be removed. */
    private static Set<Action> expandAll(Set<Action> actions) {
      Set<Action> single = new LinkedHashSet<>(actions.contains(ALL) ? List.of(values()) : actions);
      single.remove(ALL);
      return single;
    }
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
        description = "A user, or '*' for the device paths of all users")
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

  @Command(name = "show", description = "Shows a user's access control list.")
  int show(@Mixin AdminApiClient api, @Parameters(paramLabel = "USER") String user) {
    return print(api, api.get(path(user)));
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

  @Command(name = "remove", description = "Removes a user's entries for exactly this resource.")
  int remove(
      @Mixin AdminApiClient api,
      @Parameters(index = "0", paramLabel = "USER") String user,
      @Parameters(index = "1", paramLabel = "RESOURCE") String resource,
      @Mixin ReasonOption reasonOption) {
    JsonNode before = api.get(path(user)).path("entries");
    List<Object> left = new ArrayList<>();
    before.forEach(entry -> {
      if (!isAbout(entry, resource)) {
        left.add(entry);
      }
    });
    if (left.size() == before.size()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "user " + user + " has no ACL entry for " + resource,
          "List the user's entries with './mq acl show " + user + "'.");
    }
    return put(api, user, left, reasonOption);
  }

  private static int decide(
      AdminApiClient api, PermissionOptions permissionOptions, String decision) {
    JsonNode before = api.get(path(permissionOptions.user)).path("entries");
    return put(
        api,
        permissionOptions.user,
        mergeEntries(before, permissionOptions, decision),
        permissionOptions.reasonOption);
  }

  /**
   * Returns the user's ACL entries after applying {@code decision} (ALLOW or DENY) to the actions
   * in the options. These actions are removed from entries with the opposite decision for the same
   * resource and addresses.
   */
  static List<Object> mergeEntries(
      JsonNode before, PermissionOptions permissionOptions, String decision) {
    List<Object> entries = new ArrayList<>();
    Set<Action> actions = new LinkedHashSet<>(permissionOptions.actions);
    for (JsonNode entry : before) {
      String old = entry.path("decision").asString();
      if (!isAbout(entry, permissionOptions.resource)
          || !addresses(entry).equals(permissionOptions.addresses)) {
        entries.add(entry);
      } else if (old.equals(decision)) {
        actions.addAll(Action.of(entry));
      } else {
        Set<Action> left = Action.expandAll(Action.of(entry));
        left.removeAll(Action.expandAll(Set.copyOf(permissionOptions.actions)));
        if (!left.isEmpty()) {
          entries.add(entry(permissionOptions, old, left));
        }
      }
    }
    entries.add(
        entry(
            permissionOptions,
            decision,
            actions.contains(Action.ALL) ? Set.of(Action.ALL) : actions));
    return entries;
  }

  private static Map<String, Object> entry(
      PermissionOptions permissionOptions, String decision, Set<Action> actions) {
    return RestFields.of(
        "resource",
        permissionOptions.resource,
        "actions",
        actions,
        "decision",
        decision,
        "addresses",
        permissionOptions.addresses);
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

  private static int put(AdminApiClient api, String user, List<Object> entries, ReasonOption why) {
    Map<String, Object> body = RestFields.of("entries", entries, "reason", why.text);
    return print(api, api.send("PUT", path(user), body));
  }

  static int print(AdminApiClient api, JsonNode rights) {
    if (rights.path("entries").isEmpty() && rights.path("defaults").isEmpty()) {
      return api.print(rights, "no access control list");
    }
    return api.print(
        rights,
        new ConsoleTable("RESOURCE", "DECISION", "ACTIONS", "FROM")
            .rows(rights.path("entries"), entry -> cells(entry, ""))
            .rows(rights.path("defaults"), entry -> cells(entry, " (default)")));
  }

  private static List<?> cells(JsonNode entry, String note) {

    List<String> from = addresses(entry);
    return List.of(
        entry.path("resource").asString(),
        entry.path("decision").asString().toLowerCase(Locale.ROOT) + note,
        JsonText.joined(entry.path("actions")),
        from.isEmpty() ? "everywhere" : String.join(", ", from));
  }

  private static String path(String user) {
    return UserCommand.path(user) + "/rights";
  }
}
