package io.escrowmq.protocol.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Values that the server must honour or refuse, and never replace with a default. */
final class WireValuesTest {

  private final ServerFixture fixture = new ServerFixture();
  private final WireClient client = fixture.client();

  WireValuesTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    client.close();
    fixture.close();
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      textBlock =
          """
          1, 1, 0, PASSIVELY CLUSTERING LAST_OFFSET
          1, 1, 1, PASSIVELY CLUSTERING FIRST_OFFSET
          1, 1, 2, PASSIVELY CLUSTERING FIRST_OFFSET
          1, 1, 3, PASSIVELY CLUSTERING LAST_OFFSET
          1, 1, 4, PASSIVELY CLUSTERING FIRST_OFFSET
          2, 0, 5, PASSIVELY BROADCASTING TIMESTAMP
          0, 1, 0, ACTIVELY CLUSTERING FIRST_OFFSET
          1, 1, 6, PASSIVELY CLUSTERING FIRST_OFFSET
          null, null, null, PASSIVELY CLUSTERING FIRST_OFFSET
          'CONSUME_POP', 'BroadCasting', 'UNKNOWN', PASSIVELY BROADCASTING FIRST_OFFSET
          """)
  void aHeartbeatHasNamesOrOrdinals(String type, String model, String from, String expected)
      throws IOException {
    String body =
        ("{clientID:'c',consumerDataSet:[{groupName:'g',consumeType:%s,messageModel:%s,"
                + "consumeFromWhere:%s}]}")
            .formatted(type, model, from);

    assertThat(client.call(34, Map.of(), body.getBytes(UTF_8)).code()).isZero();

    var consumer = fixture.broker.heartbeats.getFirst().consumers().getFirst();
    assertThat(consumer.type() + " " + consumer.model() + " " + consumer.from())
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          29, boundaryType, boundaryType
          12, indexType, indexType
          12, lastKey, lastKey
          200050, order, neither true nor false
          14, setZeroIfNotFound, neither true nor false
          11, liteTopic, lite topics
          29, liteTopic, lite topics
          200051, liteTopic, lite topics
          200070, topic, lite topics
          11, bname, isVIPChannel=false
          15, bname, isVIPChannel=false
          37, bname, isVIPChannel=false
          310, n, isVIPChannel=false
          """)
  void anUnknownHeaderValueIsRefused(int code, String field, String reason) throws IOException {
    Map<String, String> fields = EveryRequest.fields();
    fields.put(field, "other");

    assertRefused(client.call(code, fields), reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          34 | {clientID:'c',consumerDataSet:[{groupName:'g',messageModel:9}]} | messageModel
          34 | {clientID:'c',consumerDataSet:[{groupName:'g',consumeType:'X'}]} | consumeType
          401 | {consumerGroup:'g',topic:'t',mode:'PUSH'} | PULL, POP
          200 | {groupName:'g',consumeMessageOrderly:'yes'} | true or false
          41 | {consumerGroup:'g',clientId:'c',mqSet:[{topic:'t',brokerName:'c'}]} | for the broker c
          5002 | {topicList:[]} | is empty
          5003 | {groupNameList:['g',' ']} | blank name
          """)
  void anUnknownBodyValueIsRefused(int code, String body, String reason) throws IOException {
    assertRefused(client.call(code, Map.of(), body.getBytes(UTF_8)), reason);
    assertThat(fixture.broker.operations.deleted).isEmpty();
  }

  @Test
  void severalTopicsAndGroupsAreDeletedAtOnce() throws IOException {
    List.of("a", "b", "c").forEach(it -> fixture.broker.createOrUpdate(TopicConfig.of(it, 1)));

    client.call(5002, Map.of(), "{topicList:['a','c']}".getBytes(UTF_8));
    client.call(5003, Map.of(), "{groupNameList:['g','h','g'],cleanOffset:true}".getBytes(UTF_8));

    assertThat(fixture.broker.topics).containsOnlyKeys("b");
    assertThat(fixture.broker.operations.deleted).containsExactly("g true", "h true");
  }

  @Test
  void lagIsReportedForTheListedTopics() throws IOException {
    for (String topic : List.of("one", "two", "three")) {
      fixture.broker.createOrUpdate(TopicConfig.of(topic, 1));
      fixture.broker.operations.move("g", Map.of(new QueueId(topic, 0), 0L));
    }

    byte[] body = client.call(208, Map.of("consumerGroup", "g", "topicList", "one;three;")).body();

    assertThat(new String(body, UTF_8)).contains("one", "three").doesNotContain("two");
  }

  private static void assertRefused(WireClient.Received response, String reason) {
    assertThat(response.code()).isNotZero();
    assertThat(response.command().remark()).contains(reason);
  }
}
