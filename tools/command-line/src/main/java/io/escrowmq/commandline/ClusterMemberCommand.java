package io.escrowmq.commandline;

import io.escrowmq.spi.storage.OwnCommand;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq cluster member ...}: the servers that keep a replicated store. */
@Command(
    name = "member",
    description = "The servers that keep a replicated store. One comes or goes at a time.")
final class ClusterMemberCommand extends Noun {

  private static final String PATH = "/api/v1/cluster/members";
  private static final String ADDRESS =
      "Its address in escrowmq.storage.raft.members, for example d.bank:9870";

  @Command(name = "list", description = "Who the members are, and whether they have a vote.")
  int list(@Mixin Connection connection) {
    JsonNode answer = connection.get(PATH);
    if (answer.path("members").isEmpty()) {
      return connection.print(
          answer, "There are no members: this store does not replicate by itself.");
    }
    return connection.print(
        answer,
        new Table("MEMBER", "SERVER", "STATE")
            .rows(answer.path("members"), ClusterMemberCommand::cells));
  }

  private static List<?> cells(JsonNode member) {
    String server = member.path("server").asString();
    return List.of(
        member.path("member").asString(),
        server.isEmpty() ? "?" : server,
        state(member).toLowerCase(Locale.ROOT)
            + (member.path("witness").asBoolean() ? ", witness" : ""));
  }

  @Command(
      name = "add",
      description =
          "Makes a server a member that was started with itself in escrowmq.storage.raft.members,"
              + " and waits until it has everything and a vote.")
  int add(
      @Mixin Connection connection,
      @Parameters(paramLabel = "HOST:PORT", description = ADDRESS) String member,
      @Mixin Reason reason) {
    JsonNode begun = connection.send("POST", PATH + reason.query(), Map.of("member", member));
    return finish(
        connection,
        begun,
        member,
        "VOTES",
        member + " is a member and has everything.",
        member + " is a member and fetches what it lacks.");
  }

  @Command(
      name = "remove",
      description =
          "Has the others go on without a member, lost or not, and waits until they do. A server"
              + " that still runs may be stopped then.")
  int remove(
      @Mixin Connection connection,
      @Parameters(paramLabel = "HOST:PORT", description = ADDRESS) String member,
      @Mixin Reason reason) {
    String path = PATH + "/" + Connection.encode(member) + reason.query();
    JsonNode begun = connection.send("DELETE", path, null);
    return finish(
        connection,
        begun,
        member,
        "",
        member + " is no member any more. If its server runs, stop it.",
        member + " is no member any more, but the others still take over what it serves.");
  }

  /** Waits until the member has the wanted state, and says whether it has. */
  private static int finish(
      Connection connection,
      JsonNode begun,
      String member,
      String wanted,
      String success,
      String halfway) {
    JsonNode answer =
        Waiting.until(it -> state(it, member).equals(wanted), begun, connection, PATH);
    boolean done = state(answer, member).equals(wanted);
    connection.print(
        answer,
        done
            ? success
            : halfway
                + OwnCommand.in(" That goes on; './mq cluster status' says when all is well."));
    return done ? ExitCode.OK : ExitCode.FAILED;
  }

  /** Empty if it is none. */
  private static String state(JsonNode answer, String member) {
    for (JsonNode each : answer.path("members")) {
      if (each.path("member").asString().equals(member)) {
        return state(each);
      }
    }
    return "";
  }

  private static String state(JsonNode member) {
    return member.path("state").asString();
  }
}
