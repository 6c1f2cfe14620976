package io.escrowmq.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The required header fields of the requests that their handlers parse. */
final class RequiredFieldsTest {
  private static ServerFixture fixture;

  @BeforeAll
  static void start() {
    fixture = new ServerFixture();
  }

  @AfterAll
  static void stop() {
    fixture.close();
  }

  @ParameterizedTest
  @CsvSource({
    "11, consumerGroup topic, queueId queueOffset maxMsgNums sysFlag",
    "12, topic key, maxNum beginTimestamp endTimestamp",
    "14, consumerGroup topic, queueId",
    "15, consumerGroup topic, queueId commitOffset",
    "29, topic, queueId timestamp",
    "30, topic, queueId",
    "31, topic, queueId",
    "32, topic, queueId",
    "33, '', offset",
    "36, group, offset delayLevel",
    "37, producerGroup, tranStateTableOffset commitLogOffset commitOrRollback",
    "361, consumerGroup topic, queueId queueOffset maxMsgNums sysFlag",
    "370, topic recallHandle, ''"
  })
  void whatIsMissingOrNoNumberIsNamed(int code, String texts, String numbers) throws IOException {
    Map<String, String> all = new HashMap<>();
    words(texts).forEach(name -> all.put(name, "T"));
    words(numbers).forEach(name -> all.put(name, "1"));
    try (WireClient client = fixture.client()) {
      for (String name : all.keySet()) {
        Map<String, String> fields = new HashMap<>(all);
        fields.remove(name);
        assertThat(client.call(code, fields).command().remark())
            .contains("request " + code, "'" + name + "' is missing");
      }
      for (String name : words(numbers)) {
        Map<String, String> fields = new HashMap<>(all);
        fields.put(name, "many");
        assertThat(client.call(code, fields).command().remark())
            .contains("'" + name + "' is not an integer");
      }
    }
  }

  @Test
  void aDecisionIsOneOfThree() throws IOException {
    Map<String, String> end = new HashMap<>(Map.of("producerGroup", "pg", "commitOrRollback", "9"));
    end.putAll(Map.of("tranStateTableOffset", "1", "commitLogOffset", "2"));
    try (WireClient client = fixture.client()) {
      assertThat(client.call(37, end).command().remark()).contains("'commitOrRollback' is 9");
    }
  }

  private static List<String> words(String text) {
    return text.isEmpty() ? List.of() : List.of(text.split(" ", -1));
  }
}
