package io.escrowmq.samples.bank;

import static java.util.Objects.requireNonNull;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.samples.bank.contract.ClientSettings;
import io.escrowmq.samples.bank.contract.Transfer;
import io.escrowmq.samples.bank.debit.DebitDatabase;
import io.escrowmq.samples.bank.debit.DebitFaults;
import io.escrowmq.samples.bank.debit.DebitService;
import io.escrowmq.samples.bank.debit.TransferFailedException;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.exception.MQClientException;

/**
 * A second instance of the debit service, in a separate process that the demo kills. Each transfer
 * blocks at its crash point and reports that on standard output. When all transfers are blocked,
 * the demo sends SIGKILL.
 */
final class CrashingDebitInstance {
  /** Printed before the id of a transfer that has reached its crash point. */
  static final String AT_CRASH_POINT = "@crash-point ";

  /**
   * Printed when this instance answers a check-back, followed by whether the debit committed
   * ({@code true|false}) and the transfer.
   */
  static final String CHECKED = "@checked ";

  static final String DATABASE_URL = "BANK_DATABASE_URL";

  private static final int CONNECTIONS = 8;
  private static final Duration TRANSFER_TIMEOUT = Duration.ofMinutes(1);

  private CrashingDebitInstance() {}

  /**
   * Arguments: name server, topic, producer group, instance name, then one argument for each
   * transfer with its scenario and its data.
   */
  public static void main(String[] arguments) throws MQClientException {
    Map<String, String> environment = System.getenv();
    ClientSettings settings =
        new ClientSettings(arguments[0], arguments[1], arguments[2], arguments[3]);
    try (HikariDataSource dataSource =
        DemoRun.connect(requireNonNull(environment.get(DATABASE_URL), DATABASE_URL), CONNECTIONS)) {
      StopAtCrashPoint faults = new StopAtCrashPoint();
      DebitService service =
          new DebitService(
              settings,
              new DebitDatabase(dataSource),
              Clock.systemUTC(),
              faults,
              (transfer, committed) -> print(CHECKED + committed + " " + transfer.toLine()));
      service.start();
      for (int i = 4; i < arguments.length; i++) {
        String[] words = arguments[i].split(" ", 2);
        Transfer transfer = Transfer.fromLine(words[1]);
        faults.transferScenarios.put(transfer.id(), TransferScenario.valueOf(words[0]));
        new Thread(() -> make(service, transfer), transfer.id()).start();
      }
      blockForever();
    }
  }

  private static void make(DebitService service, Transfer transfer) {
    try {
      service.transfer(transfer, TRANSFER_TIMEOUT);
      print("transfer " + transfer.id() + " went past its crash point");
    } catch (TransferFailedException e) {
      print(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void print(String line) {
    System.out.println(line);
  }

  private static void blockForever() {
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static final class StopAtCrashPoint implements DebitFaults {
    private final ConcurrentMap<String, TransferScenario> transferScenarios =
        new ConcurrentHashMap<>();

    @Override
    public void beforeDebit(Transfer transfer, String txId) {
      stopIf(TransferScenario.KILLED_BEFORE_DEBIT, transfer);
    }

    @Override
    public void afterDebit(Transfer transfer, String txId) {
      stopIf(TransferScenario.KILLED_AFTER_DEBIT, transfer);
    }

    private void stopIf(TransferScenario transferScenario, Transfer transfer) {
      if (transferScenarios.get(transfer.id()) == transferScenario) {
        print(AT_CRASH_POINT + transfer.id());
        blockForever();
      }
    }
  }
}
