package io.escrowmq.commandline.mosquitto;

import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Secret;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Writes the users and ACL entries of Mosquitto's files to a server. An import can safely be
 * repeated. Not thread-safe.
 */
public final class MosquittoImporter {

  private static final String PERMISSIONS = "/api/v1/permissions";
  private static final String USERS = "/api/v1/users";

  private final MosquittoFiles files;
  private final AdminApiClient api;
  private final ReasonOption reason;
  private final Map<String, JsonNode> existing;
  private final Map<String, PathRuleChange> planned = new LinkedHashMap<>();

  /** Creates the importer, and fetches the server's existing users. */
  public MosquittoImporter(MosquittoFiles files, AdminApiClient api, ReasonOption reason) {
    this.files = files;
    this.api = api;
    this.reason = reason;
    this.existing =
        api.get(USERS)
            .path("users")
            .valueStream()
            .collect(Collectors.toMap(user -> user.path("name").asString(), user -> user));
  }

  /** Returns the users named in the password file or the ACL file. */
  public Set<String> users() {
    Set<String> users = new LinkedHashSet<>(files.secrets().keySet());
    users.addAll(files.entries().keySet());
    users.remove(Acl.ALL_DEVICES);
    return users;
  }

  /** Returns the users of the files that the server already has. */
  public List<String> existingUsers() {
    return users().stream().filter(existing::containsKey).toList();
  }

  /** Returns the number of users that the server has after the import. */
  public int usersAfterwards() {
    return existing.size() + users().size() - existingUsers().size();
  }

  /** Returns the users of the files that are operators on the server, and must not be replaced. */
  public List<String> operators() {
    return existingUsers().stream().filter(user -> isOperator(existing.get(user))).toList();
  }

  private static boolean isOperator(@Nullable JsonNode user) {
    return user != null
        && (user.path("type").asString().equals("SUPER") || !user.path("roles").isEmpty());
  }

  /**
   * Reads the stored rules, and returns the changes that {@link #run} makes, in the form of a
   * configuration file's preview.
   *
   * @param replacesPatterns whether the file's {@code pattern} lines, if it has any, replace the
   *     stored ones. Otherwise they are added
   */
  public List<Map<String, Object>> plan(boolean replacesPatterns) {
    List<Map<String, Object>> changes = new ArrayList<>();
    for (String user : users()) {
      if (!existing.containsKey(user)) {
        changes.add(change("create", "users/" + user, List.of(), List.of()));
      } else if (files.secrets().containsKey(user)) {
        changes.add(change("update", "users/" + user, List.of(), List.of("the file's password")));
      }
      if (files.entries().containsKey(Acl.ALL_DEVICES)) {
        planRules(user, existing.containsKey(user), true).ifPresent(changes::add);
      }
    }
    if (!files.entries().getOrDefault(Acl.ALL_DEVICES, Set.of()).isEmpty()) {
      planRules(Acl.ALL_DEVICES, true, replacesPatterns).ifPresent(changes::add);
    }
    return changes;
  }

  private Optional<Map<String, Object>> planRules(
      String subject, boolean exists, boolean replaces) {
    JsonNode stored =
        exists
            ? api.get(PERMISSIONS, RestFields.of("subject", subject)).path("permissions").path(0)
            : MissingNode.getInstance();
    var rules =
        new PathRuleChange(stored, files.entries().getOrDefault(subject, Set.of()), replaces);
    if (rules.isEmpty()) {
      return Optional.empty();
    }
    planned.put(subject, rules);
    String action = stored.path("entries").isEmpty() ? "create" : "update";
    return Optional.of(change(action, "permissions/" + subject, rules.removed(), rules.added()));
  }

  private static Map<String, Object> change(
      String action, String object, List<String> removed, List<String> added) {
    return RestFields.of(
        "action",
        action,
        "object",
        object,
        "removed",
        removed,
        "added",
        added,
        "needsConfirmation",
        !removed.isEmpty());
  }

  /** Whether the plan removes a stored rule. */
  public boolean removesRules() {
    return planned.values().stream().anyMatch(it -> !it.removed().isEmpty());
  }

  /**
   * Writes the planned changes, and stops at a user or list that has changed since the plan. Of
   * Mosquitto's {@code pattern} rules, which apply to every user, the denying ones are written
   * first and the allowing ones last. An interrupted import then allows nothing that the files
   * deny.
   *
   * @param progress called after each user
   */
  public void run(Runnable progress) {
    planned.computeIfPresent(
        Acl.ALL_DEVICES,
        (subject, it) ->
            new PathRuleChange(write(subject, it.denials()), it.imported(), it.replaces()));
    for (String user : users()) {
      Secret secret = files.secrets().get(user);
      JsonNode before = existing.get(user);
      if (secret != null || before == null) {
        Secret stored = secret == null ? Secret.NONE : secret;
        JsonNode _ =
            send(
                before == null ? "POST" : "PUT",
                path(user),
                RestFields.of(
                    stored.isHashed() ? "secretHash" : "secret",
                    stored.reveal(),
                    "imported",
                    true,
                    "version",
                    before == null ? null : before.path("version").asString()));
      }
      writePlanned(user);
      progress.run();
    }
    writePlanned(Acl.ALL_DEVICES);
  }

  private void writePlanned(String subject) {
    PathRuleChange change = planned.get(subject);
    if (change != null) {
      JsonNode _ = write(subject, change);
    }
  }

  /** Returns the subject's permissions after the change. */
  private JsonNode write(String subject, PathRuleChange change) {
    String version = change.stored().path("version").asString(null);
    return change.isEmpty()
        ? change.stored()
        : send(
            "PUT",
            PERMISSIONS,
            RestFields.of("subject", subject, "entries", change.entries(), "version", version));
  }

  private JsonNode send(String method, String path, Map<String, Object> fields) {
    Map<String, Object> body = RestFields.of("reason", reason.text);
    body.putAll(fields);
    return api.send(method, path, body);
  }

  private static String path(String user) {
    return USERS + "/" + AdminApiClient.encode(user);
  }
}
