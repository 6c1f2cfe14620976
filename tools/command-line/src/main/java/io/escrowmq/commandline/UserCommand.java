package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.common.SecretOptions;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.EncryptionKeyReport;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.protocol.security.Secret;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

@Command(
    name = "user",
    description = "Manages users, on a server with authentication.",
    subcommands = UserImportCommand.class)
final class UserCommand extends ParentCommand {

  static final String PATH = "/api/v1/users";

  /** A user's operator role. */
  enum Role {
    LOOK,
    OPERATE,
    SETTLE,
    ADMIN,
    MAINTAIN,
    UNMASK,
    NONE
  }

  /** The type of a user. A SUPER user has all permissions. */
  enum Type {
    NORMAL,
    SUPER
  }

  /** The user's new attributes. Omitted attributes are unchanged. */
  static final class UserOptions {

    @Mixin SecretOptions secret = new SecretOptions();

    @Option(
        names = "--no-secret",
        description = "The user has no secret, and logs in only with an MQTT client certificate")
    boolean noSecret;

    @Option(
        names = "--type",
        paramLabel = "TYPE",
        description = "normal (the default for a new user) or super, which has all permissions")
    @Nullable Type type;

    @Option(
        names = "--roles",
        split = ",",
        paramLabel = "ROLE",
        description =
            "The user's operator roles, replacing the current ones: look, operate (change"
                + " topics, groups and dead letters), settle (decide transactions), maintain (operate without seeing bodies), unmask (see masked fields on request), admin, none")
    @Nullable List<Role> roles;

    @Option(
        names = "--enabled",
        arity = "1",
        paramLabel = "true|false",
        description = "Whether the user may log in")
    @Nullable Boolean enabled;

    @Mixin ReasonOption reasonOption = new ReasonOption();

    Map<String, Object> requestBody() {
      @Nullable List<Role> some =
          roles == null ? null : roles.stream().filter(role -> role != Role.NONE).toList();
      return RestFields.of(
          "type", type, "roles", some, "enabled", enabled, "reason", reasonOption.text);
    }
  }

  @Command(name = "list", description = "Lists all users.")
  int list(
      @Mixin AdminApiClient api,
      @Option(names = "--search", paramLabel = "TEXT", description = "Part of the name")
          @Nullable String search) {
    JsonNode answer = api.get(PATH, RestFields.of("search", search));
    return api.print(
        answer,
        new ConsoleTable("USER", "TYPE", "ENABLED", "ROLES")
            .rows(
                answer.path("users"),
                user ->
                    List.of(
                        user.path("name").asString(),
                        user.path("type").asString().toLowerCase(Locale.ROOT),
                        user.path("enabled").asBoolean() ? "yes" : "no",
                        roles(user))));
  }

  @Command(name = "show", description = "Shows a user and the user's permissions.")
  int show(@Mixin AdminApiClient api, @Parameters(paramLabel = "USER") String name) {
    ObjectNode user = (ObjectNode) api.get(path(name));
    JsonNode rights = api.get(path(name) + "/rights");
    if (api.json) {
      user.set("rights", rights);
      api.print(user);
      return ExitCode.OK;
    }
    api.out().println(text(user));
    return AclCommand.print(api, rights);
  }

  @Command(
      name = "create",
      description =
          "Creates a user; fails if the name is in use. The secret is prompted for unless --secret-file is given.")
  int create(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "USER") String name,
      @Mixin UserOptions userOptions) {
    JsonNode user = api.send("POST", path(name), requestBody(name, userOptions, true));
    return api.print(user, text(user));
  }

  @Command(
      name = "update",
      description = "Changes an existing user. Omitted attributes are unchanged.")
  int update(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "USER") String name,
      @Mixin UserOptions userOptions) {
    Map<String, Object> body = requestBody(name, userOptions, false);
    body.put("version", "*");
    JsonNode user = api.send("PUT", path(name), body);
    return api.print(user, text(user));
  }

  @Command(
      name = "set",
      description =
          "Creates or changes a user. A new user needs a secret, which is prompted for"
              + " unless --secret-file is given.")
  int set(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "USER") String name,
      @Mixin UserOptions userOptions) {
    JsonNode user = api.send("PUT", path(name), requestBody(name, userOptions, isNew(api, name)));
    return api.print(user, text(user));
  }

  private static Map<String, Object> requestBody(
      String name, UserOptions userOptions, boolean needsSecret) {
    Map<String, Object> body = userOptions.requestBody();
    if (userOptions.noSecret) {
      if (userOptions.secret.isRequested()) {
        throw CliException.usage(
            "--no-secret contradicts a new secret", "Pass only one of the options.");
      }
      body.put("secretHash", Secret.NONE.reveal());
    } else if (userOptions.secret.isRequested() || needsSecret) {
      body.put("secret", userOptions.secret.read(name));
    }
    return body;
  }

  @Command(
      name = "keys",
      description =
          "Shows the server's encryption keys for users' secrets, and which keys the"
              + " store uses; exit code 1 if the server lacks a key or cannot use its key file.")
  int keys(@Mixin AdminApiClient api) {
    var report = new EncryptionKeyReport(api.get(EncryptionKeyReport.PATH));
    api.print(report.response(), report::print);
    return report.isWell() ? ExitCode.OK : ExitCode.FAILED;
  }

  private static boolean isNew(AdminApiClient api, String name) {
    try {
      JsonNode _ = api.get(path(name));
      return false;
    } catch (CliException e) {
      if (e.exitCode() == ExitCode.NOT_FOUND) {
        return true;
      }
      throw e;
    }
  }

  @Command(
      name = "delete",
      description =
          "Removes a user and the user's permissions. The user's running clients are rejected"
              + " from then on.")
  int remove(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "USER") String name,
      @Mixin ConfirmationOption confirmation,
      @Mixin ReasonOption reasonOption) {
    confirmation.require(
        "remove user " + name + " and the user's permissions?", name + " was not removed");
    api.send("DELETE", path(name) + reasonOption.query(), null);
    return api.done("removed " + name);
  }

  private static String text(JsonNode user) {
    return String.format(
        Locale.ROOT,
        "%s: %s user%s, roles: %s",
        user.path("name").asString(),
        user.path("type").asString().toLowerCase(Locale.ROOT),
        user.path("enabled").asBoolean() ? "" : ", may not log in",
        roles(user));
  }

  private static String roles(JsonNode user) {
    List<String> roles =
        user.path("roles")
            .valueStream()
            .map(role -> role.asString().toLowerCase(Locale.ROOT))
            .toList();
    return user.path("type").asString().equals(Type.SUPER.name())
        ? "all"
        : roles.isEmpty() ? "none" : String.join(", ", roles);
  }

  static String path(String user) {
    if (user.contains("/")) {
      throw CliException.usage(
          user + " is not a local user",
          "Directory users get their roles from their groups. For their permissions, see './mq acl --help'.");
    }
    return PATH + "/" + AdminApiClient.encode(user);
  }
}
