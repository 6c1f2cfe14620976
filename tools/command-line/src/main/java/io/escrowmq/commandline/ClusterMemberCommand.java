package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.placement.PlacementChangeRunner;
import io.escrowmq.commandline.placement.PlacementOptions;
import io.escrowmq.commandline.placement.PlacementSource;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.OperationPoller;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.spi.storage.OwnCommand;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** {@code mq cluster member ...}: manages the members of a replicated store. */
@Command(name = "member", description = "Manages the members of a replicated store.")
final class ClusterMemberCommand extends ParentCommand {

  private static final String PATH = "/api/v1/cluster/members";
  private static final String ADDRESS =
      "The member's address in escrowmq.storage.raft.members, for example d.bank:9870";

  @Command(name = "list", description = "Lists the members and whether they vote.")
  int list(@Mixin AdminApiClient api) {
    JsonNode answer = api.get(PATH);
    if (answer.path("members").isEmpty()) {
      return api.print(answer, "There are no members: this store is not replicated.");
    }
    return api.print(
        answer,
        new ConsoleTable("MEMBER", "SERVER", "STATE")
            .rows(answer.path("members"), ClusterMemberCommand::cells));
  }

  private static List<?> cells(JsonNode member) {
    String server = member.path("server").asString();
    return List.of(
        member.path("member").asString(),
        server.isEmpty() ? "?" : server,
        (hasNoReplicas(member) ? "no replicas" : state(member).toLowerCase(Locale.ROOT))
            + (member.path("witness").asBoolean() ? ", witness" : ""));
  }

  private static boolean hasNoReplicas(JsonNode member) {
    return state(member).equals("VOTES") && member.path("replicas").asInt(-1) == 0;
  }

  @Command(
      name = "add",
      description =
          "Adds a server that was started with its own address in"
              + " escrowmq.storage.raft.members, and waits until it has caught up and votes."
              + " A server with escrowmq.storage.raft.standby=true is added without a vote."
              + " After 'cluster grow' or 'cluster rebalance', the member gets only the replicas"
              + " that the cluster lacks, and others from the next rebalance.")
  int add(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "HOST:PORT", description = ADDRESS) String member,
      @Option(
              names = "--standby",
              description =
                  "Add a non-voting member; fails unless the server was started as a standby")
          boolean standby,
      @Mixin ReasonOption reasonOption) {
    JsonNode begun =
        api.send(
            "POST",
            PATH + reasonOption.query(),
            standby ? Map.of("member", member, "standby", true) : Map.of("member", member));
    return finish(
        api,
        begun,
        member,
        List.of("VOTES", "STANDBY"),
        answer -> added(answer, member, standby),
        member + " is a member and is still catching up.");
  }

  private static String added(JsonNode answer, String member, boolean standby) {
    if (hasNoReplicas(find(answer, member))) {
      return OwnCommand.in(
          member + " is a member without replicas. './mq cluster rebalance' gives it some.");
    }
    return member
        + (standby ? " is a standby without a vote," : " is a member")
        + " and has caught up.";
  }

  @Command(
      name = "delete",
      description =
          "Removes a member, whether running or lost, and waits until the others have taken"
              + " over. After 'cluster grow' or 'cluster rebalance', several members can be named: the"
              + " command prints the plan, asks for confirmation, and first moves their replicas away. A removed"
              + " server that is still running may then be stopped.")
  int remove(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "HOST:PORT", arity = "1..*", description = ADDRESS)
          List<String> members,
      @Mixin PlacementOptions options) {
    JsonNode placement = api.get(PlacementSource.PATH);
    boolean mapped = placement.path("mapped").asBoolean();
    if (!mapped && members.size() > 1) {
      throw CliException.usage(
          "members that store every shard are removed one at a time",
          "Run the command once for each member.");
    }
    JsonNode listed = api.get(PATH);
    List<String> absent = members.stream().filter(it -> isAbsent(listed, it)).toList();
    List<String> present = members.stream().filter(it -> !absent.contains(it)).toList();
    String notice =
        "Not a member, so not removed: %s. The members are %s."
            .formatted(
                String.join(", ", absent),
                String.join(", ", listed.path("members").findValuesAsString("member")));
    if (present.isEmpty()) {
      return api.print(listed, notice);
    }
    if (!absent.isEmpty()) {
      api.err().println(notice);
    }
    if (mapped && !isOneStandby(listed, present, placement)) {
      return new PlacementChangeRunner(api, options).removeMembers(present);
    }
    return options.preview
        ? previewRemoval(api, listed, present.getFirst())
        : removeDirectly(api, listed, present.getFirst(), options);
  }

  /** A malformed address, and a store without members, are left to the server's refusal. */
  private static boolean isAbsent(JsonNode listed, String member) {
    return !listed.path("members").isEmpty()
        && member.matches(".+:[0-9]+")
        && state(listed, member).isEmpty();
  }

  /** A standby is listed among the members, but has no place in the shard map. */
  private static boolean isOneStandby(JsonNode listed, List<String> members, JsonNode placement) {
    return members.size() == 1
        && !state(listed, members.getFirst()).isEmpty()
        && !placement.path("members").findValuesAsString("member").contains(members.getFirst());
  }

  private static int previewRemoval(AdminApiClient api, JsonNode listed, String member) {
    if (state(listed, member).isEmpty()) {
      throw CliException.usage(
          member + " is not a member", "'./mq cluster member list' shows the members.");
    }
    return api.print(listed, "Removing " + member + " moves no replica: 0 B to copy.");
  }

  /** Removes a member that has no replicas to hand over. */
  private static int removeDirectly(
      AdminApiClient api, JsonNode listed, String member, PlacementOptions options) {
    String path = PATH + "/" + AdminApiClient.encode(member) + options.reason.query();
    JsonNode begun =
        state(listed, member).equals("LEAVING") ? listed : api.send("DELETE", path, null);
    if (options.noWait) {
      return api.print(begun, member + " is being removed.");
    }
    return finish(
        api,
        begun,
        member,
        List.of(""),
        _ -> member + " is no longer a member. If its server is running, stop it.",
        member + " is no longer a member, but the other members are still taking over its shards.");
  }

  /**
   * Waits until the member has one of the {@code wanted} states, and prints {@code success}. Prints
   * {@code halfway} if the wait times out.
   */
  private static int finish(
      AdminApiClient api,
      JsonNode begun,
      String member,
      List<String> wanted,
      Function<JsonNode, String> success,
      String halfway) {
    JsonNode answer =
        OperationPoller.until(it -> wanted.contains(state(it, member)), begun, api, PATH);
    boolean done = wanted.contains(state(answer, member));
    api.print(
        answer,
        done
            ? success.apply(answer)
            : halfway
                + OwnCommand.in(
                    " This continues in the background; check the progress with './mq cluster"
                        + " status'."));
    return done ? ExitCode.OK : ExitCode.FAILED;
  }

  /** Returns a member's state, or an empty string if the address is not a member. */
  private static String state(JsonNode answer, String member) {
    return state(find(answer, member));
  }

  private static JsonNode find(JsonNode answer, String member) {
    return answer
        .path("members")
        .valueStream()
        .filter(it -> it.path("member").asString().equals(member))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  private static String state(JsonNode member) {
    return member.path("state").asString("");
  }
}
