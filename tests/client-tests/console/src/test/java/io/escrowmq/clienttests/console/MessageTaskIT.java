package io.escrowmq.clienttests.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;

/** An operator finds, follows, sends and downloads payments. */
@ExtendWith(OperatorFixture.Resolver.class)
@Tag("campaign")
final class MessageTaskIT {
  private static final int PAYMENTS = 120;

  /** Sends payments with the keys "DE89 0", "DE89 1" and so on, without naming a broker. */
  private static String send(OperatorFixture fixture, String topic, int from, int to)
      throws Exception {
    String messages =
        IntStream.range(from, to)
            .mapToObj(it -> {
              String body =
                  "{\"payer\":{\"iban\":\"DE%1$s\",\"name\":\"M\\u00fcller\"},\"amount\":%1$s.10}"
                      .formatted(it);
              return "{'keys':['DE89 %1$s'],'orderingKey':'DE89 %1$s','bodyBase64':'%2$s'}"
                  .formatted(it, Base64.getEncoder().encodeToString(body.getBytes(UTF_8)));
            })
            .collect(Collectors.joining(","));
    return fixture
        .rest()
        .send(
            200,
            "POST",
            "/topics/" + topic + "/messages",
            "{'idempotencyKey':'%s','first':%s,'messages':[%s]}".formatted(topic, from, messages));
  }

  @Test
  void aPaymentIsFoundByAFieldAndFollowedLive(OperatorFixture fixture) throws Exception {
    Browser browser = fixture.browser();
    fixture.rest().send(201, "POST", "/topics", "{'name':'credit-transfers','queues':2}");
    send(fixture, "credit-transfers", 0, PAYMENTS);
    assertThat(send(fixture, "credit-transfers", 7, 20)).contains("\"repeated\":13");

    browser.open("messages?topic=credit-transfers&from=1h");
    browser.enter("where", "amount >= 40.10");
    browser.sees("50 found", "Continue");
    browser.screenshot("messages-filter");
    browser.tick("scan");
    browser.sees("80 found");
    browser.enter("where", "payer.iban = DE7");
    browser.sees("character 14");
    browser.enter("where", "payer.iban = 'DE7'");
    browser.sees("1 found", "DE89 7");
    browser.click(By.cssSelector("a.row"));
    browser.sees("Download body", "\"name\": \"Müller\"", "\"amount\": 7.10");

    browser.open("messages?topic=credit-transfers&key=DE89+42");
    browser.sees("42.10");
    browser.enter("text", "\"iban\": \"DE43\"");
    browser.sees("1 found", "DE89 43");

    browser.open("messages?topic=credit-transfers&where=amount>501");
    browser.sees("0 found");
    browser.click("Live tail");
    browser.sees("Following new messages");
    send(fixture, "credit-transfers", 500, 505);
    browser.sees("DE89 501", "DE89 502", "DE89 503", "DE89 504");
    assertThat(browser.text()).doesNotContain("DE89 500");
    browser.screenshot("messages-live");
    browser.tick("scan");
    browser.sees("The live tail is stopped", "DE89 504");
  }

  @Test
  void aFileIsSentWholeToTheQueueOfItsKey(OperatorFixture fixture, @TempDir Path folder)
      throws Exception {
    Browser browser = fixture.browser();
    String xml = "<Document><Tx>\r\n<Amt Ccy=\"EUR\">10.50</Amt><Nm>张伟</Nm></Tx></Document>\n";
    fixture
        .rest()
        .send(
            201, "POST", "/topics", "{'name':'mandates','queues':2,'retention':{'compact':true}}");
    try (EscrowClient client = fixture.client()) {
      client.send(Outgoing.to("mandates", "old").orderedBy("m-4"));
    }
    browser.open("messages?topic=mandates");
    browser.click("Send");
    browser.write("keys", "m-4");
    browser.write("file", Files.writeString(folder.resolve("mandate.xml"), xml).toString());
    browser.sees("--whole-file");
    browser.screenshot("messages-send-file");
    browser.click(By.cssSelector("dialog button.primary"));
    browser.sees("    <Amt Ccy=\"EUR\">10.50</Amt>", "Download body");
    browser.screenshot("messages-xml");

    // Offset 1 shows that the message follows the client's message with the same key.
    assertThat(browser.page()).containsPattern("mandates/\\d/1\\?");
    String download =
        browser.page().replace("?topic=mandates&", "/body?").replace("?topic=mandates", "/body");
    assertThat(browser.shows(By.cssSelector("a[download][href$='" + download + "']"))).isTrue();
    assertThat(fixture.rest().get(200, "/" + download)).isEqualTo(xml);
  }
}
