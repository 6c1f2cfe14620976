package io.escrowmq.commandline.mosquitto;

import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.Secret;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Writes the users and ACL entries of Mosquitto's files to a server. An import can safely be
 * repeated. Not thread-safe.
 */
public final class MosquittoImporter {

  private static final String PERMISSIONS = "/api/v1/permissions";
  private static final String USERS = "/api/v1/users";
  private static final String PATH_ENTRY = "Path:";

  private final MosquittoFiles files;
  private final AdminApiClient api;
  private final ReasonOption reason;
  private final Map<String, JsonNode> existing;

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
   * Writes all users and ACL entries. Of Mosquitto's {@code pattern} rules, which apply to every
   * user, the denying ones are written first and the allowing ones last. An interrupted import then
   * allows nothing that the files deny.
   *
   * @param progress called after each user
   */
  public void run(Runnable progress) {
    addDenyingPatterns();
    for (String user : users()) {
      Secret secret = files.secrets().get(user);
      if (secret != null || !existing.containsKey(user)) {
        Secret stored = secret == null ? Secret.NONE : secret;
        send(
            existing.containsKey(user) ? "PUT" : "POST",
            path(user),
            RestFields.of(
                stored.isHashed() ? "secretHash" : "secret", stored.reveal(), "imported", true));
      }
      replacePathEntries(user, existing.containsKey(user));
      progress.run();
    }
    replacePathEntries(Acl.ALL_DEVICES, true);
  }

  private void addDenyingPatterns() {
    List<Object> entries = new ArrayList<>();
    files.entries().getOrDefault(Acl.ALL_DEVICES, Set.of()).stream()
        .filter(entry -> entry.decision() == PolicyEntry.Decision.DENY)
        .forEach(entry -> entries.add(fieldsOf(entry)));
    if (!entries.isEmpty()) {
      send("POST", PERMISSIONS + "/add", Map.of("subject", Acl.ALL_DEVICES, "entries", entries));
    }
  }

  /**
   * Replaces a user's ACL entries for MQTT paths with the imported ones. Keeps the entries for
   * topics and groups, which Mosquitto's file cannot express.
   */
  private void replacePathEntries(String user, boolean mayHaveEntries) {
    boolean hasAclFile = files.entries().containsKey(Acl.ALL_DEVICES);
    Set<PolicyEntry> imported = files.entries().getOrDefault(user, Set.of());
    if (!hasAclFile || (imported.isEmpty() && !mayHaveEntries)) {
      return;
    }
    List<Object> entries = new ArrayList<>();
    Map<String, Object> change = RestFields.of("subject", user, "entries", entries);
    if (mayHaveEntries) {
      JsonNode stored =
          api.get(PERMISSIONS, RestFields.of("subject", user)).path("permissions").path(0);
      change.put("version", stored.path("version").asString());
      stored
          .path("entries")
          .valueStream()
          .filter(entry -> !entry.path("resource").asString().startsWith(PATH_ENTRY))
          .forEach(entries::add);
    }
    imported.forEach(entry -> entries.add(fieldsOf(entry)));
    send("PUT", PERMISSIONS, change);
  }

  private static Map<String, Object> fieldsOf(PolicyEntry entry) {
    List<String> actions = entry.actions().stream().map(Action::label).sorted().toList();
    return RestFields.of(
        "resource", entry.resources().text(), "actions", actions, "decision", entry.decision());
  }

  private void send(String method, String path, Map<String, Object> fields) {
    Map<String, Object> body = RestFields.of("reason", reason.text);
    body.putAll(fields);
    JsonNode _ = api.send(method, path, body);
  }

  private static String path(String user) {
    return USERS + "/" + AdminApiClient.encode(user);
  }
}
