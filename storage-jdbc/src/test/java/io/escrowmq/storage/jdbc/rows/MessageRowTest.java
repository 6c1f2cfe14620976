package io.escrowmq.storage.jdbc.rows;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.database.store.rows.JsonProperties;
import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.database.store.rows.PropertiesJson;
import io.escrowmq.database.store.rows.RecordAssembler;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Messages come back from their columns byte for byte. */
class MessageRowTest {

  private static final QueueId QUEUE = new QueueId("orders", 3);

  private static final Map<ColumnType, String> SQL_TYPES =
      Map.of(
          ColumnType.INT, "integer",
          ColumnType.LONG, "bigint",
          ColumnType.TEXT, "varchar",
          ColumnType.BYTES, "varbinary");

  private Connection database;

  @BeforeEach
  void open() throws SQLException {
    database = DriverManager.getConnection("jdbc:h2:mem:", "sa", "");
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void ordinaryMessagesNeedNoExactBytes() throws SQLException {
    Message message = SampleMessages.indexed(QUEUE, "text", "k1 k2", "u1");
    MessageRow row = MessageRow.of(message);
    assertThat(row.isPlain()).isTrue();
    assertThat(readBack(row)).isEqualTo(message);
    assertThat(row.toColumns()).contains("u1", "k1 k2");
  }

  @Test
  void unusualPropertiesComeBackToo() throws SQLException {
    String[] texts = {
      "",
      "a\u0001b",
      "a\u0001b\u0002a\u0001c\u0002",
      "no separator",
      "\u0002\u0002",
      "nul\u0001\u0000\u0002",
      "quote\u0001\"\\\n\t\u0002",
      "a\u0001\u0002",
      "\u0001b\u0002",
      "emoji\u0001\uD83D\uDE00\u0002"
    };
    for (String text : texts) {
      Message message = SampleMessages.builder(QUEUE, "x").propertiesText(text).build();
      assertThat(readBack(MessageRow.of(message))).as("%s", text).isEqualTo(message);
    }
  }

  @Test
  void strangeBytesAroundTheBodyAreKept() throws SQLException {
    InetSocketAddress v6 = new InetSocketAddress(InetAddress.ofLiteral("2001:db8::1"), 1);
    Random random = new Random(Seeds.seed("MessageRowTest"));
    for (int i = 0; i < 500; i++) {
      Message whole =
          SampleMessages.builder(QUEUE, "body" + i)
              .propertiesText("KEYS\u0001k\u0002")
              .bornHost(v6)
              .build();
      ByteBuffer bytes = ByteBuffer.allocate(whole.size()).put(whole.bytes()).flip();
      // All fields except the lengths, magic, queue, system flag and topic may have arbitrary
      // values.
      int[] free = {8, 9, 16, 40, 48, 60, 64, 70, 76, 84, 90, whole.size() - 3};
      bytes.put(free[random.nextInt(free.length)], (byte) random.nextInt());
      Message sent = Message.wrap(bytes).stamped(0, 0, 0);
      assertThat(readBack(MessageRow.of(sent))).isEqualTo(sent);
    }
  }

  @Test
  void aRowThatDoesNotFitTogetherIsNotGuessedAt() {
    MessageRow row = MessageRow.of(SampleMessages.message(QUEUE, "text"));
    @Nullable Object[] columns = row.toColumns();
    columns[MessageRow.COLUMNS.indexOf("size_bytes")] = 17;
    assertThatThrownBy(() -> readBack(columns)).hasMessageContaining("its row records 17");
  }

  @Test
  void storedPropertiesEscapeControlCharactersInLowerCaseHexadecimal() {
    assertThat(PropertiesJson.write(Map.of("a", "\n\u001f\\/é")))
        .isEqualTo("{\"a\":\"\\u000a\\u001f\\\\/é\"}");
  }

  @Test
  void intakePropertiesKeepTheSpellingOfNumbersAndOmitNulls() {
    String json =
        "{\"a\": 12.50, \"b\": null, \"c\": \"null\", \"d\": true, \"e\": \"x\ty\", \"f\": -1E+30}";
    assertThat(JsonProperties.read(json))
        .hasToString("{a=12.50, c=null, d=true, e=x\ty, f=-1E+30}");
    assertThatThrownBy(() -> JsonProperties.read("{\"a\": [1]}"))
        .hasMessage("the property a is not a text or a number");
    assertThatThrownBy(() -> JsonProperties.read("{\"a\": \"\\u0001\"}"))
        .hasMessageContaining("reserved separator character");
  }

  @Test
  void jsonPreservesEveryCharacter() {
    StringBuilder text = new StringBuilder("\uD83D\uDE00");
    for (int c = 0; c <= Character.MAX_VALUE; c++) {
      text.append(Character.isSurrogate((char) c) ? ' ' : (char) c);
    }
    Map<String, String> properties = Map.of(text.toString(), text.toString());

    assertThat(PropertiesJson.toText(PropertiesJson.write(properties)))
        .isEqualTo(MessageProperties.format(properties));
  }

  @Test
  void propertiesAreJsonForPeople() {
    Map<String, String> properties = new LinkedHashMap<>();
    properties.put("b", "2");
    properties.put("a", "say \"hi\"\u0007");
    String json = PropertiesJson.write(properties);
    assertThat(json).isEqualTo("{\"b\":\"2\",\"a\":\"say \\\"hi\\\"\\u0007\"}");
    assertThat(PropertiesJson.read(json)).containsExactlyEntriesOf(properties);
    assertThat(PropertiesJson.toText(json)).isEqualTo(MessageProperties.format(properties));
    assertThat(PropertiesJson.toText("{}")).isEmpty();
    for (String broken : new String[] {"", "{", "{\"a", "{\"a\"", "{\"a\":", "{\"a\":\"b\"", "x"}) {
      assertThatThrownBy(() -> PropertiesJson.toText(broken))
          .as("%s", broken)
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(PropertiesJson.read(PropertiesJson.write(Map.of()))).isEmpty();
  }

  private Message readBack(MessageRow row) throws SQLException {
    return readBack(row.toColumns());
  }

  /** Sends the columns through a database. */
  private Message readBack(@Nullable Object[] columns) throws SQLException {
    List<String> names = List.of(MessageRowMapper.COLUMNS.split(", "));
    String sql =
        names.stream()
            .map(name -> "cast(? as " + SQL_TYPES.get(typeOf(name)) + ")")
            .collect(Collectors.joining(", ", "select ", ""));
    try (PreparedStatement statement = database.prepareStatement(sql)) {
      for (int i = 0; i < names.size(); i++) {
        statement.setObject(i + 1, columns[MessageRow.COLUMNS.indexOf(names.get(i))]);
      }
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return new MessageRowMapper().read(row, 1, QUEUE, RecordAssembler.Stamp.NONE);
      }
    }
  }

  private static ColumnType typeOf(String name) {
    return ColumnList.of(MessageRow.DEFINITION).types().get(MessageRow.COLUMNS.indexOf(name));
  }
}
