package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.OperationPoller;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.spi.storage.TimeSource;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * {@code mq cluster drain}: moves a server's shards to other servers before the server is stopped.
 */
@Command(
    name = "drain",
    description =
        "Moves this server's shards to the other servers and waits until the server may be"
            + " stopped. The shards move one at a time, so that clients can reach the rest; this"
            + " can take minutes. The server takes no shards back until it is restarted.")
final class ClusterDrainCommand implements Callable<Integer> {

  private static final String PATH = "/api/v1/cluster/drain";

  @Mixin private AdminApiClient api = new AdminApiClient();

  @Option(names = "--undo", description = "Lets the server take shards again, without a restart.")
  private boolean undo;

  @Override
  public Integer call() {
    JsonNode begun = api.send(undo ? "DELETE" : "POST", PATH, null);
    JsonNode answer =
        undo
            ? begun
            : OperationPoller.until(
                ClusterDrainCommand::mayStop,
                it -> servedHere(it).size(),
                begun,
                () -> api.get(ClusterStatusCommand.PATH),
                TimeSource.system());
    boolean done = undo || mayStop(answer);
    api.print(answer, out -> printResult(answer, done, out));
    return done ? ExitCode.OK : ExitCode.FAILED;
  }

  private void printResult(JsonNode answer, boolean done, PrintWriter out) {
    String server = answer.path("server").asString();
    if (undo) {
      out.println(server + " can take shards again.");
    } else if (done) {
      out.println(server + " no longer serves any shard and may be stopped.");
      JsonText.printProblems(answer.path("troubles"), out);
    } else {
      List<Integer> left = servedHere(answer);
      String why = left.isEmpty() ? "" : ": no other server takes shard " + left;
      out.println("Do not stop " + server + " yet" + why + ".");
      JsonText.printProblems(answer.path("troubles"), out);
    }
  }

  private static boolean mayStop(JsonNode status) {
    return status.path("mayStop").asBoolean();
  }

  private static List<Integer> servedHere(JsonNode status) {
    List<Integer> shards = new ArrayList<>();
    for (JsonNode shard : status.path("shards")) {
      if (shard.path("server").asString().equals(status.path("server").asString())) {
        shards.add(shard.path("shard").asInt());
      }
    }
    return shards;
  }
}
