package io.escrowmq.protocol.http;

import static io.escrowmq.protocol.http.FrameSocket.ACK;
import static io.escrowmq.protocol.http.FrameSocket.CONTINUATION;
import static io.escrowmq.protocol.http.FrameSocket.DATA;
import static io.escrowmq.protocol.http.FrameSocket.END_HEADERS;
import static io.escrowmq.protocol.http.FrameSocket.END_STREAM;
import static io.escrowmq.protocol.http.FrameSocket.GOAWAY;
import static io.escrowmq.protocol.http.FrameSocket.HEADERS;
import static io.escrowmq.protocol.http.FrameSocket.MAX_BYTES;
import static io.escrowmq.protocol.http.FrameSocket.PADDED;
import static io.escrowmq.protocol.http.FrameSocket.PING;
import static io.escrowmq.protocol.http.FrameSocket.PRIORITY;
import static io.escrowmq.protocol.http.FrameSocket.PUSH_PROMISE;
import static io.escrowmq.protocol.http.FrameSocket.RST_STREAM;
import static io.escrowmq.protocol.http.FrameSocket.SETTINGS;
import static io.escrowmq.protocol.http.FrameSocket.WINDOW_UPDATE;
import static io.escrowmq.protocol.http.FrameSocket.WITH_PRIORITY;
import static io.escrowmq.protocol.http.FrameSocket.fields;
import static io.escrowmq.protocol.http.FrameSocket.frame;
import static io.escrowmq.protocol.http.FrameSocket.headers;
import static io.escrowmq.protocol.http.FrameSocket.numbers;
import static io.escrowmq.protocol.http.FrameSocket.together;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.protocol.http.FrameSocket.Frame;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What RFC 9113 (HTTP/2) and RFC 7541 (HPACK) demand of a server, each on a new connection. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class FrameRulesTest {

  private static final String NOTHING = "nothing";
  private static final String ANSWER = "HEADERS";
  private static final String STREAM_MALFORMED = "RST_STREAM PROTOCOL_ERROR";
  private static final String STREAM_CLOSED = "RST_STREAM STREAM_CLOSED";
  private static final String REFUSED = "RST_STREAM REFUSED_STREAM";
  private static final String BROKEN = "GOAWAY PROTOCOL_ERROR";
  private static final String WRONG_SIZE = "GOAWAY FRAME_SIZE_ERROR";
  private static final String UNREADABLE = "GOAWAY COMPRESSION_ERROR";

  private static final byte[] EIGHT = new byte[8];
  private static final byte[] BODY = "x".getBytes(US_ASCII);

  private static final byte[] METHOD = fields(":method", "POST");
  private static final byte[] SCHEME = fields(":scheme", "http");
  private static final byte[] PATH = fields(":path", "/");
  private static final byte[] REQUEST =
      together(METHOD, SCHEME, PATH, fields(":authority", "localhost"));

  private final HttpFixture fixture = HttpFixture.with(Map.of());

  @AfterAll
  void close() {
    fixture.close();
  }

  /**
   * Frames that a client sends, and the required reaction of the server.
   *
   * @param section the section of RFC 9113, or of RFC 7541 with the prefix H
   * @param rounds groups of frames that are sent together; the reaction to the last group is
   *     checked
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Rule(String section, String what, String reaction, byte[]... rounds) {

    @Override
    public String toString() {
      return section + ": " + what;
    }
  }

  /** A request without a body. */
  private static byte[] asked(int stream, byte[]... more) {
    return headers(END_STREAM, stream, together(REQUEST, together(more)));
  }

  /** A request whose body follows. */
  private static byte[] begun(int stream, byte[]... more) {
    return headers(0, stream, together(REQUEST, together(more)));
  }

  /** Returns a request with only the given header fields. */
  private static byte[] bare(byte[]... block) {
    return headers(END_STREAM, 1, together(block));
  }

  private static byte[] askedWithPriority(int stream) {
    return headers(END_STREAM | WITH_PRIORITY, stream, together(numbers(0), raw(15), REQUEST));
  }

  private static byte[] trailers(int stream) {
    return headers(END_STREAM, stream, fields("x", "y"));
  }

  private static byte[] manyBegun(int count) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < count; i++) {
      all.writeBytes(begun(2 * i + 1));
    }
    return all.toByteArray();
  }

  private static byte[] manyReset(int count) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < count; i++) {
      all.writeBytes(begun(2 * i + 1));
      all.writeBytes(frame(RST_STREAM, 0, 2 * i + 1, numbers(8)));
    }
    return all.toByteArray();
  }

  private static byte[] setting(int id, int value) {
    return frame(SETTINGS, 0, 0, together(new byte[] {0, (byte) id}, numbers(value)));
  }

  private static byte[] window(int stream, int more) {
    return frame(WINDOW_UPDATE, 0, stream, numbers(more));
  }

  private static byte[] raw(int... bytes) {
    ByteArrayOutputStream raw = new ByteArrayOutputStream();
    Arrays.stream(bytes).forEach(raw::write);
    return raw.toByteArray();
  }

  private static final List<Rule> FRAMES =
      List.of(
          new Rule("4.1", "an unknown frame", NOTHING, frame(0x16, 0, 0, EIGHT)),
          new Rule("4.1", "flags without a meaning", NOTHING, frame(PING, 0x16, 0, EIGHT)),
          new Rule("4.1", "a reserved bit", NOTHING, frame(PING, 0, 1 << 31, EIGHT)),
          new Rule("4.2", "the longest body", ANSWER, longest(MAX_BYTES)),
          new Rule("4.2", "a longer one", WRONG_SIZE, longest(MAX_BYTES + 1)),
          new Rule("5.5", "an unknown frame among headers", BROKEN, among(frame(0x16, 0, 0))),
          new Rule("6.1", "a body of the connection", BROKEN, frame(DATA, 0, 0, BODY)),
          new Rule("6.1", "too much padding", BROKEN, begun(1), frame(DATA, PADDED, 1, raw(2, 0))),
          new Rule("6.2", "headers of the connection", BROKEN, asked(0)),
          new Rule(
              "6.2",
              "too much padding",
              BROKEN,
              frame(HEADERS, END_HEADERS | PADDED, 1, raw(3, 0x82, 0))),
          new Rule(
              "6.3",
              "a priority of the connection",
              BROKEN,
              frame(PRIORITY, 0, 0, raw(0, 0, 0, 0, 0))),
          new Rule(
              "6.3",
              "a short priority",
              "RST_STREAM FRAME_SIZE_ERROR",
              begun(1),
              frame(PRIORITY, 0, 1, numbers(0))),
          new Rule("6.4", "a reset of the connection", BROKEN, frame(RST_STREAM, 0, 0, numbers(8))),
          new Rule("6.4", "a short reset", WRONG_SIZE, begun(1), frame(RST_STREAM, 0, 1, BODY)),
          new Rule("6.5", "settings of a stream", BROKEN, frame(SETTINGS, 0, 1)),
          new Rule(
              "6.5", "a confirmation with settings", WRONG_SIZE, frame(SETTINGS, ACK, 0, BODY)),
          new Rule("6.5", "half a setting", WRONG_SIZE, frame(SETTINGS, 0, 0, raw(0, 3, 0))),
          new Rule("6.5.2", "push that is neither on nor off", BROKEN, setting(2, 2)),
          new Rule("6.5.2", "too large a window", "GOAWAY FLOW_CONTROL_ERROR", setting(4, 1 << 31)),
          new Rule("6.5.2", "too short frames", BROKEN, setting(5, MAX_BYTES - 1)),
          new Rule("6.5.2", "too long frames", BROKEN, setting(5, 1 << 24)),
          new Rule("6.5.2", "an unknown setting", NOTHING, setting(0xFF, 1)),
          new Rule("6.7", "a ping of a stream", BROKEN, frame(PING, 0, 1, EIGHT)),
          new Rule("6.7", "a short ping", WRONG_SIZE, frame(PING, 0, 0, BODY)),
          new Rule("6.8", "a goodbye of a stream", BROKEN, frame(GOAWAY, 0, 1, EIGHT)),
          new Rule("6.9", "no more room", BROKEN, window(0, 0)),
          new Rule("6.9", "no more room for a stream", STREAM_MALFORMED, begun(1), window(1, 0)),
          new Rule("6.9", "a short window", WRONG_SIZE, frame(WINDOW_UPDATE, 0, 0, BODY)),
          new Rule(
              "6.9.1",
              "more room than there can be",
              "GOAWAY FLOW_CONTROL_ERROR",
              window(0, Integer.MAX_VALUE)),
          new Rule(
              "6.9.1",
              "more room for a stream than there can be",
              "RST_STREAM FLOW_CONTROL_ERROR",
              begun(1),
              window(1, Integer.MAX_VALUE)),
          new Rule(
              "7", "a goodbye for an unknown reason", NOTHING, frame(GOAWAY, 0, 0, numbers(0, 99))),
          new Rule(
              "7",
              "a reset for an unknown reason",
              NOTHING,
              begun(1),
              frame(RST_STREAM, 0, 1, numbers(99))),
          new Rule("8.4", "a push", BROKEN, begun(1), pushed()),
          new Rule(
              "10.5",
              "more resets than requests need",
              "GOAWAY ENHANCE_YOUR_CALM",
              manyReset(1_001)));

  private static final List<Rule> STREAMS =
      List.of(
          new Rule("5.1", "a body without a request", BROKEN, frame(DATA, 0, 1, BODY)),
          new Rule("5.1", "a reset without a request", BROKEN, frame(RST_STREAM, 0, 1, numbers(8))),
          new Rule("5.1", "room without a request", BROKEN, window(1, 1)),
          new Rule(
              "5.1",
              "a body behind the end",
              STREAM_CLOSED,
              together(asked(1), frame(DATA, 0, 1, BODY))),
          new Rule(
              "5.1", "trailers behind the end", STREAM_CLOSED, together(asked(1), trailers(1))),
          new Rule("5.1", "a request behind the end", STREAM_CLOSED, together(asked(1), asked(1))),
          new Rule(
              "5.1", "another stream after that", ANSWER, together(asked(1), asked(1)), asked(3)),
          new Rule("5.1", "a request behind the answer", BROKEN, asked(1), asked(1)),
          new Rule(
              "5.1",
              "a request behind a reset",
              BROKEN,
              begun(1),
              frame(RST_STREAM, 0, 1, numbers(8)),
              asked(1)),
          new Rule(
              "5.1",
              "a body behind a reset",
              STREAM_CLOSED,
              begun(1),
              frame(RST_STREAM, 0, 1, numbers(8)),
              frame(DATA, 0, 1, BODY)),
          new Rule("5.1.1", "a stream of the server's", BROKEN, asked(2)),
          new Rule("5.1.1", "a stream out of order", BROKEN, asked(5), asked(3)),
          new Rule("5.1.1", "one with a priority", BROKEN, asked(5), askedWithPriority(3)),
          new Rule("5.1.2", "as many streams as there may be", NOTHING, manyBegun(100)),
          new Rule("5.1.2", "one more", REFUSED, frame(SETTINGS, ACK, 0), manyBegun(101)),
          new Rule("5.1.2", "many, before the limit is confirmed", REFUSED, manyBegun(1_001)));

  private static final List<Rule> FIELDS =
      List.of(
          new Rule("4.3", "a body among headers", BROKEN, among(frame(DATA, 0, 1, BODY))),
          new Rule("4.3", "headers of another stream", BROKEN, among(asked(3))),
          new Rule(
              "6.10", "headers in many frames", ANSWER, asked(1, fields("x", "y".repeat(30_000)))),
          new Rule(
              "6.10", "more headers behind the last", BROKEN, begun(1), frame(CONTINUATION, 0, 1)),
          new Rule(
              "6.10", "more headers of the connection", BROKEN, among(frame(CONTINUATION, 0, 0))),
          new Rule("8.1", "headers that are no trailers", STREAM_MALFORMED, begun(1), begun(1)),
          new Rule("8.1", "trailers", ANSWER, begun(1), trailers(1)),
          new Rule(
              "8.1.1",
              "a body shorter than it should be",
              STREAM_MALFORMED,
              begun(1, fields("content-length", "2")),
              frame(DATA, END_STREAM, 1, BODY)),
          new Rule(
              "8.1.1", "none at all", STREAM_MALFORMED, asked(1, fields("content-length", "2"))),
          new Rule("8.2", "a capital letter", STREAM_MALFORMED, asked(1, fields("X", "y"))),
          new Rule("8.2.1", "a line break", STREAM_MALFORMED, asked(1, fields("x", "y\r\nz"))),
          new Rule(
              "8.2.2",
              "a header of HTTP/1.1",
              STREAM_MALFORMED,
              asked(1, fields("connection", "close"))),
          new Rule(
              "8.2.2",
              "an encoding of transfers",
              STREAM_MALFORMED,
              asked(1, fields("te", "gzip"))),
          new Rule(
              "8.3", "an unknown pseudo-header", STREAM_MALFORMED, asked(1, fields(":x", "y"))),
          new Rule("8.3", "one of answers", STREAM_MALFORMED, asked(1, fields(":status", "200"))),
          new Rule(
              "8.3",
              "one behind headers",
              STREAM_MALFORMED,
              bare(METHOD, SCHEME, fields("x", "y"), PATH)),
          new Rule("8.3", "one among trailers", STREAM_MALFORMED, begun(1), bare(METHOD)),
          new Rule("8.3.1", "no method", STREAM_MALFORMED, bare(SCHEME, PATH)),
          new Rule("8.3.1", "no scheme", STREAM_MALFORMED, bare(METHOD, PATH)),
          new Rule("8.3.1", "no path", STREAM_MALFORMED, bare(METHOD, SCHEME)),
          new Rule(
              "8.3.1",
              "an empty path",
              STREAM_MALFORMED,
              bare(METHOD, SCHEME, fields(":path", ""))),
          new Rule("8.3.1", "two paths", STREAM_MALFORMED, asked(1, PATH)),
          new Rule(
              "10.5.1",
              "more headers than there may be",
              STREAM_MALFORMED,
              asked(1, fields("x", "y".repeat(33_000)))),
          new Rule("H2.3.3", "an index beyond the table", UNREADABLE, asked(1, raw(0xC6))),
          new Rule("H2.3.3", "a name beyond the table", UNREADABLE, asked(1, raw(0x7F, 7, 0))),
          new Rule("H4.2", "a new size behind headers", UNREADABLE, asked(1, raw(0x20))),
          new Rule("H5.2", "a packed text", ANSWER, asked(1, raw(0, 1, 'x', 0x81, 0x1F))),
          new Rule(
              "H5.2",
              "one with a byte too many",
              UNREADABLE,
              asked(1, raw(0, 1, 'x', 0x82, 0x1F, 0xFF))),
          new Rule(
              "H5.2",
              "one that is filled with zeros",
              UNREADABLE,
              asked(1, raw(0, 1, 'x', 0x81, 0x18))),
          new Rule(
              "H5.2",
              "one with an end in it",
              UNREADABLE,
              asked(1, raw(0, 1, 'x', 0x84, 0xFF, 0xFF, 0xFF, 0xFF))),
          new Rule("H5.2", "half a text", UNREADABLE, asked(1, raw(0, 9, 'x'))),
          new Rule("H6.1", "no index", UNREADABLE, asked(1, raw(0x80))),
          new Rule("H6.3", "a larger table", UNREADABLE, bare(raw(0x3F, 0xE2, 0x1F), REQUEST)));

  private static byte[] longest(int bytes) {
    return together(begun(1), frame(DATA, END_STREAM, 1, new byte[bytes]));
  }

  /** Returns a header block of two frames, with another frame between them. */
  private static byte[] among(byte[] stranger) {
    return together(
        frame(HEADERS, END_STREAM, 1, REQUEST), stranger, frame(CONTINUATION, END_HEADERS, 1));
  }

  private static byte[] pushed() {
    return frame(PUSH_PROMISE, END_HEADERS, 1, together(numbers(2), REQUEST));
  }

  private static Stream<Rule> rules() {
    return Stream.of(FRAMES, STREAMS, FIELDS).flatMap(List::stream);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("rules")
  void theServerKeepsTheRule(Rule rule) throws Exception {
    try (FrameSocket socket = FrameSocket.open(fixture.address())) {
      String reaction = "";
      for (byte[] frames : rule.rounds()) {
        reaction = socket.reaction(frames);
      }
      assertThat(reaction).isEqualTo(rule.reaction());
    }
  }

  /** Section 3.4. */
  @Test
  void theServerBeginsWithItsSettings() throws Exception {
    try (FrameSocket socket = FrameSocket.open(fixture.address())) {
      assertThat(socket.read().type()).isEqualTo(SETTINGS);
      Frame confirmed = socket.read(SETTINGS);
      assertThat(confirmed.has(ACK)).isTrue();
    }
    try (FrameSocket socket = FrameSocket.silent(fixture.address())) {
      socket.send(FrameSocket.PREFACE, frame(PING, 0, 0, EIGHT));
      assertThat(socket.read(GOAWAY).error()).isEqualTo("PROTOCOL_ERROR");
    }
  }

  /** Sections 6.9.1 and 6.9.2. */
  @Test
  void anAnswerIsSentAsFarAsThereIsRoom() throws Exception {
    try (FrameSocket socket = FrameSocket.open(fixture.address())) {
      socket.send(setting(4, 3), asked(1));
      assertThat(socket.read(DATA).payload()).hasSize(3);
      // Less room than is used already: the next three bytes only make up for it.
      socket.send(setting(4, 0), window(1, 3), window(1, 5));
      assertThat(socket.read(DATA).payload()).hasSize(5);
      socket.send(setting(4, 100_000));
      Frame rest = socket.read(DATA);
      assertThat(rest.has(END_STREAM)).isTrue();
      assertThat(rest.text()).contains("docs/reference/http.md");
    }
  }

  /** Section 8.1: the response arrives before the reset that tells the client to stop sending. */
  @Test
  void aRefusalComesBeforeTheReset() throws Exception {
    try (FrameSocket socket = FrameSocket.open(fixture.address())) {
      socket.send(begun(1, fields("expect", "100-continue")));
      assertThat(socket.read(DATA).has(END_STREAM)).isTrue();
      assertThat(socket.read().error()).isEqualTo("NO_ERROR");
    }
  }

  /** Section 5.1: a client may have sent them before it saw the reset. */
  @Test
  void aBodyAndTrailersThatCrossOurResetLeaveTheConnectionOpen() throws Exception {
    try (FrameSocket socket = FrameSocket.open(fixture.address())) {
      socket.send(begun(1, fields("expect", "100-continue")));
      assertThat(socket.read(RST_STREAM).error()).isEqualTo("NO_ERROR");
      assertThat(socket.reaction(asked(3))).isEqualTo(ANSWER);
      assertThat(socket.reaction(together(frame(DATA, 0, 1, BODY), trailers(1))))
          .isEqualTo(STREAM_CLOSED);
      assertThat(socket.reaction(asked(5))).isEqualTo(ANSWER);
    }
  }

  /** Section 6.4. */
  @Test
  void aConsumerThatResetsItsRequestGetsNothing() throws Exception {
    ApiClient client = fixture.client();
    assertThat(client.raw("messages?topic=reset", new byte[1]).status()).isEqualTo(201);
    assertThat(client.post("groups/g/receive", "{\"topic\":\"reset\"}").status()).isEqualTo(200);
    try (FrameSocket socket = FrameSocket.open(fixture.address())) {
      byte[] wish = "{\"topic\":\"reset\",\"waitMs\":60000}".getBytes(US_ASCII);
      byte[] path = fields(":path", "/api/v1/groups/g/receive", ":authority", "localhost");
      socket.send(headers(0, 1, together(METHOD, SCHEME, path)), frame(DATA, END_STREAM, 1, wish));
      await().until(() -> fixture.server.statistics().get("receives-waiting") == 1);
      assertThat(socket.reaction(frame(RST_STREAM, 0, 1, numbers(8)))).isEqualTo(NOTHING);
      await().until(() -> fixture.server.statistics().get("requests-in-flight") == 0);
      assertThat(client.raw("messages?topic=reset", new byte[2]).status()).isEqualTo(201);
      assertThat(
              client
                  .post("groups/g/receive", "{\"topic\":\"reset\",\"waitMs\":10000}")
                  .json()
                  .path("messages"))
          .hasSize(1);
    }
  }
}
