package io.escrowmq.crash.bank;

import io.escrowmq.crash.bank.BankFinalState.Decided;
import io.escrowmq.crash.bank.BankServiceSettings.Side;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** EscrowMQ as a child process. */
final class EscrowServer implements TestedServer {

  private static final Pattern KEY = Pattern.compile("\"key\":\"([^\"]*)\"");
  private static final Pattern HANDLE = Pattern.compile("\"handle\":\"([^\"]*)\"");
  private static final Pattern UNDECIDED = Pattern.compile("\"state\":\"(HELD|PARKED)\"");

  private final String title;
  private final ServerProcess process;
  private final Optional<FaultInjectingProxy> network;
  private final ScheduledExecutorService operator = Executors.newSingleThreadScheduledExecutor();

  /**
   * Starts a server.
   *
   * @param storage the settings that choose its storage engine, the engine's name first
   * @param rough whether clients connect through a {@link FaultInjectingProxy}
   */
  EscrowServer(Path directory, List<String> storage, boolean rough) {
    title = "EscrowMQ on " + storage.getFirst().replaceFirst(".*=", "");
    process =
        ServerProcess.start(
            directory.resolve("server"),
            Stream.concat(
                    storage.stream(),
                    Stream.of(
                        "--escrowmq.bind-address=" + FaultInjectingProxy.SERVER,
                        "--escrowmq.advertised-address="
                            + (rough ? FaultInjectingProxy.HOST : FaultInjectingProxy.SERVER),
                        "--escrowmq.transactions.check-first=2s",
                        "--escrowmq.transactions.check-interval=2s",
                        "--escrowmq.transactions.check-max=100000"))
                .toArray(String[]::new));
    network = rough ? Optional.of(network(process)) : Optional.empty();
  }

  private static FaultInjectingProxy network(ServerProcess process) {
    FaultInjectingProxy network = new FaultInjectingProxy();
    network.lead(port(process.nameServer()));
    network.lead(port(process.remoting()));
    return network;
  }

  private static int port(String address) {
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }

  /**
   * Makes the server unsafe: a transaction is parked after one check-back, and a careless operator
   * rolls back every parked transaction.
   */
  void guess() {
    for (Side side : Side.values()) {
      String answer =
          process.request(
              "PUT",
              "/api/v1/transactions/rules/groups/" + side.senders(),
              """
              {"limit":1,"operator":"saboteur@campaign"}\
              """);
      if (!answer.contains("\"limit\":1")) {
        throw new IllegalStateException("the server does not let itself be broken: " + answer);
      }
    }
    var _ = operator.scheduleWithFixedDelay(this::rollBackParked, 0, 50, TimeUnit.MILLISECONDS);
  }

  private void rollBackParked() {
    HANDLE
        .matcher(process.get("/api/v1/transactions?state=PARKED"))
        .results()
        .forEach(it ->
            process.request(
                "POST",
                "/api/v1/transactions/" + it.group(1) + "/decision",
                """
                {"decision":"ROLLBACK","reason":"a guess","operator":"saboteur@campaign"}\
                """));
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public String nameServer() {
    return network.isPresent()
        ? FaultInjectingProxy.HOST + ":" + port(process.nameServer())
        : process.nameServer();
  }

  @Override
  public Optional<FaultInjectingProxy> network() {
    return network;
  }

  @Override
  public void killAndRestart() {
    process.kill();
    process.restart();
  }

  @Override
  public void pause() {
    process.pause();
  }

  @Override
  public void resume() {
    process.resume();
  }

  @Override
  public boolean hasRegister() {
    return true;
  }

  @Override
  public Optional<Boolean> isHeld(String txId) {
    String answer = process.get("/api/v1/transactions?key=" + txId);
    return answer.contains("\"transactions\":[")
        ? Optional.of(UNDECIDED.matcher(answer).find())
        : Optional.empty();
  }

  @Override
  public Optional<List<String>> undecided() {
    String answer = process.get("/api/v1/transactions");
    if (!answer.contains("\"transactions\":[")) {
      return Optional.empty();
    }
    List<String> keys = new ArrayList<>();
    Matcher matcher = KEY.matcher(answer);
    while (matcher.find()) {
      keys.add(matcher.group(1));
    }
    return Optional.of(keys);
  }

  @Override
  public Optional<List<Decided>> decided() {
    String csv = process.get("/api/v1/transactions/export?from=2000-01-01T00:00:00Z&format=csv");
    List<String> lines = csv.lines().toList();
    List<String> names = List.of(lines.getFirst().split(",", -1));
    int handle = names.indexOf("handle");
    if (handle < 0) {
      throw new IllegalStateException("the export of decisions says " + csv);
    }
    // Splitting at commas is safe: the needed columns precede those that may contain commas.
    return Optional.of(
        lines.stream()
            .skip(1)
            .map(line -> line.replace("\"", "").split(",", -1))
            .map(it ->
                new Decided(
                    it[handle],
                    it[names.indexOf("key")],
                    it[names.indexOf("decision")].equals("COMMIT"),
                    it[names.indexOf("by")],
                    it[names.indexOf("decidedAt")]))
            .toList());
  }

  @Override
  public void close() {
    operator.close();
    network.ifPresent(FaultInjectingProxy::close);
    process.close();
  }
}
