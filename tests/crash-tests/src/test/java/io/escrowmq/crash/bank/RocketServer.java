package io.escrowmq.crash.bank;

import io.escrowmq.crash.bank.BankFinalState.Decided;
import io.escrowmq.dev.rocketmq.DevRocketMq;
import io.escrowmq.server.process.ProcessSignals;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.rocketmq.common.MQVersion;

/**
 * Runs Apache RocketMQ, in the client's version, as child processes for comparison. Only the broker
 * is killed and paused. The name server keeps running, and has no state that matters here.
 */
final class RocketServer implements TestedServer {

  private static final String BROKER = "broker-a";

  /**
   * Makes a single broker as durable as possible, with the same check-back interval and limit as
   * {@link EscrowServer}. The first check-back keeps its default of 6 s: RocketMQ records decisions
   * every 3 s, and an earlier check-back would duplicate the message. All other settings are
   * defaults, except for small files.
   */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "flushDiskType", "SYNC_FLUSH",
          "transactionTimeOut", "6000",
          "transactionCheckInterval", "2000",
          "transactionCheckMax", "100000");

  private final DevRocketMq cluster;

  /** Starts RocketMQ in a new subfolder of the directory. */
  RocketServer(Path directory) {
    cluster = DevRocketMq.start(directory.resolve("rocketmq"), List.of(BROKER), SETTINGS);
  }

  @Override
  public String title() {
    return "RocketMQ " + MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION) + ", SYNC_FLUSH";
  }

  @Override
  public String nameServer() {
    return cluster.nameServer();
  }

  @Override
  public void killAndRestart() {
    cluster.kill(BROKER);
    cluster.restart(BROKER);
  }

  @Override
  public void pause() {
    ProcessSignals.pause(cluster.pid(BROKER));
  }

  @Override
  public void resume() {
    ProcessSignals.resume(cluster.pid(BROKER));
  }

  @Override
  public boolean hasRegister() {
    return false;
  }

  @Override
  public Optional<Boolean> isHeld(String txId) {
    return Optional.empty();
  }

  @Override
  public Optional<List<String>> undecided() {
    return Optional.empty();
  }

  @Override
  public Optional<List<Decided>> decided() {
    return Optional.empty();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
