package io.escrowmq.samples.springbank.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.springbank.demo.BankProcess.State;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the page's responses to its own requests and to foreign ones. */
class BalancePageTest {

  private final AtomicInteger kills = new AtomicInteger();
  private final HttpClient browser = HttpClient.newHttpClient();
  private BalancePage page;

  @BeforeEach
  void open() throws IOException {
    BalanceView view =
        new BalanceView(
            "one way",
            100L,
            new BankBalances(70, 20, 3, 30, 2, 20),
            new BalanceView.Side(State.OPEN, 1),
            new BalanceView.Side(State.STARTING, 2));
    page = BalancePage.open(0, () -> view, Map.of("POST /kill/debit", kills::incrementAndGet));
  }

  @AfterEach
  void close() {
    page.close();
  }

  private HttpResponse<String> ask(HttpRequest.Builder request) throws Exception {
    return browser.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create(page.address() + path));
  }

  @Test
  void showsWhereTheMoneyIs() throws Exception {
    assertThat(ask(to("")).body()).contains("<title>", "Kill the debit bank");
    assertThat(ask(to("view")).body())
        .contains("\"startCents\":100", "\"sentCents\":30", "\"state\":\"STARTING\",\"kills\":2");
    assertThat(ask(to("nothing")).statusCode()).isEqualTo(404);
  }

  @Test
  void onlyItsOwnButtonsKill() throws Exception {
    HttpRequest.BodyPublisher empty = HttpRequest.BodyPublishers.noBody();

    assertThat(ask(to("kill/debit").POST(empty)).statusCode()).isEqualTo(404);
    assertThat(kills).hasValue(0);
    assertThat(ask(to("kill/debit").header("X-Button", "debit").POST(empty)).statusCode())
        .isEqualTo(200);
    assertThat(kills).hasValue(1);
  }

  @Test
  void aTakenPortIsSaid() {
    int port = URI.create(page.address()).getPort();

    assertThatThrownBy(() -> BalancePage.open(port, () -> null, Map.of()))
        .isInstanceOf(DemoFailure.class)
        .hasMessageContaining("" + port)
        .hasMessageContaining("--port");
  }
}
