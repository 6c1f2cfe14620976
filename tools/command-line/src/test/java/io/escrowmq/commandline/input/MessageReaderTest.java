package io.escrowmq.commandline.input;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import tools.jackson.databind.json.JsonMapper;

final class MessageReaderTest {

  private static final JsonMapper JSON = new JsonMapper();
  private static final String CSV = "--format=csv";
  private static final String JSONL = "--format=jsonl";

  private static List<InputMessage> read(InputStream in, String... args) {
    InputOptions options = CommandLine.populateCommand(new InputOptions(), args);
    MessageReader reader = new MessageReader(in, options, "orders", new MetadataOptions());
    List<InputMessage> all = new ArrayList<>();
    for (Optional<InputMessage> next = reader.next(); next.isPresent(); next = reader.next()) {
      all.add(next.get());
    }
    return all;
  }

  private static List<InputMessage> read(byte[] bytes, String... args) {
    return read(new ByteArrayInputStream(bytes), args);
  }

  /** The messages, with single quotes for easier reading. */
  private static List<String> json(String text, String... args) {
    return read(text.replace('\'', '"').getBytes(UTF_8), args).stream()
        .map(message -> message.json().replace('"', '\''))
        .toList();
  }

  private static void refused(String cause, String text, String... args) {
    assertThatThrownBy(() -> json(text, args))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(cause);
  }

  @Test
  void everyEncodingAndLineEndGivesTheSameMessagesAndLines() {
    Map<String, String> files =
        Map.of(
            "--format=lines", "\n\nZoë\n\n二\n",
            "--format=jsonl", "\n\n{\"body\":\"Zoë\"}\n\n{\"body\":\"二\"}",
            "--format=csv", "\nBody\nZoë\n\n\"二\"\n");
    files.forEach((format, text) -> {
      for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
        for (String end : List.of("\n", "\r\n", "\r")) {
          for (String mark : charset.equals(UTF_8) ? List.of("", "\uFEFF") : List.of("\uFEFF")) {
            assertThat(read((mark + text.replace("\n", end)).getBytes(charset), format))
                .as("%s in %s, line end %s", format, charset, end.chars().boxed().toList())
                .containsExactly(
                    new InputMessage(3, "{\"body\":\"Zoë\"}"),
                    new InputMessage(5, "{\"body\":\"二\"}"));
          }
        }
      }
    });
  }

  @Test
  void anotherEncodingMustBeNamed() {
    byte[] latin = "a\nZoë\n".getBytes(ISO_8859_1);
    assertThatThrownBy(() -> read(latin)).hasMessageContainingAll("line 2", "not UTF-8");
    assertThat(read(latin, "--encoding=windows-1252").getLast().json()).contains("Zoë");
  }

  @Test
  void jsonKeepsItsNumbersAsWritten() {
    assertThat(json("{'body':{'sum': 19.90},'key':17,'properties':{'n':1.50}}", JSONL))
        .containsExactly("{'keys':['17'],'properties':{'n':'1.50'},'body':'{\\'sum\\': 19.90}'}");
    assertThat(json("[{'id':7,'sum':1e2},\n {'id':'b'}]", JSONL, "--key-field=id"))
        .containsExactly(
            "{'keys':['7'],'orderingKey':'7','body':'{\\'id\\':7,\\'sum\\':1e2}'}",
            "{'keys':['b'],'orderingKey':'b','body':'{\\'id\\':\\'b\\'}'}");
  }

  @Test
  void csvIsReadWithTheSeparatorOfItsHeader() {
    for (String separator : List.of(",", ";", "\t", "|", ", ")) {
      String text = "KEY#Ordering Key#property.Shop#body#\nk#o#7#'a,''b'''#\n####\n";
      assertThat(json(text.replace("#", separator), CSV))
          .containsExactly(
              "{'keys':['k'],'orderingKey':'o','properties':{'Shop':'7'},'body':'a,\\'b\\''}");
    }
    assertThat(json("sep=;\nid;sum,net\n007;1,50\n", CSV, "--whole-record"))
        .containsExactly("{'body':'{\\'id\\':\\'007\\',\\'sum,net\\':\\'1,50\\'}'}");
  }

  @Test
  void aTombstoneNeedsNoBody() {
    assertThat(json("key,body,property.TOMBSTONE\nk,,true\n", CSV))
        .isEqualTo(json("{'key':'k','body':null,'properties':{'TOMBSTONE':true}}", JSONL))
        .containsExactly("{'keys':['k'],'properties':{'TOMBSTONE':'true'},'body':''}");
  }

  @Test
  void aDoubtfulRecordIsRefusedWithItsLineAndCause() {
    refused("line 2: the line has no key", "a:1\nb\n", "--key-separator=:");
    refused("line 2: the record is not valid JSON", "{'body':1}\n{'body':\n", JSONL);
    refused("line 1: unknown message field 'tga'", "{'body':1,'tga':'x'}", JSONL);
    refused("line 2: the record has no body", "{'body':1}\n{'key':'k'}", JSONL);
    refused("topic 'other'", "{'topic':'other','body':1}", JSONL);
    refused("cannot choose", "{'queue':1,'body':1}", JSONL);
    refused("Duplicate", "{'body':1,'body':2}", JSONL);
    refused("'TAGS'", "{'body':1,'properties':{'TAGS':'x'}}", JSONL);
    refused("deliverAt", "body,deliverAt\na,01/02/2027\n", CSV);
    refused("line 3: the record has no body", "key,body\nk,a\nTotal,\n", CSV);
    refused("no column 'body'", "id,sum\n1,2\n", CSV);
    refused("line 4: the row has 3 cells", "key,body\nk,'a\nb'\nk,1,50\n", CSV);
    refused("line 2: the row is not valid CSV", "key,body\nk,'a\nb\n", CSV);
    refused("is a value", "ann,19.90\nbob,5\n", CSV, "--whole-record");
    refused("only the column 'Report'", "Report\nid;sum\n", CSV, "--whole-record");
    refused("line 2: the body has 4194305 bytes", "a\n" + "x".repeat((4 << 20) + 1));
  }

  @Test
  void anEndlessRecordIsRefusedAtTheLimit() {
    InputStream endless =
        new InputStream() {
          @Override
          public int read() {
            return 'x';
          }

          @Override
          public int read(byte[] into, int offset, int length) {
            Arrays.fill(into, offset, offset + length, (byte) 'x');
            return length;
          }
        };
    assertThatThrownBy(() -> read(endless)).hasMessageContaining("line 1: the record is longer");
  }

  @Test
  void randomBodiesAreReadBackAndDamagedFilesAreRefusedCleanly() {
    long seed = Long.getLong("escrowmq.seed", 7);
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    int[] letters = "ab ,;\"\\{}[]:\n\r\té二😀".codePoints().toArray();
    for (int round = 0; round < 60; round++) {
      List<String> bodies = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        int[] body =
            random
                .ints(1 + random.nextInt(i == 4 ? 9000 : 20), 0, letters.length)
                .map(it -> letters[it])
                .toArray();
        bodies.add(new String(body, 0, body.length));
      }
      List<String> lines =
          bodies.stream().map(it -> JSON.writeValueAsString(Map.of("body", it))).toList();
      String csv =
          bodies.stream()
              .map(it -> ",\"" + it.replace("\"", "\"\"") + "\",k\n")
              .collect(Collectors.joining("", "tag,body,key\n", ""));
      Map.of(JSONL, String.join("\n", lines), CSV, csv)
          .forEach((format, text) -> {
            byte[] bytes = text.getBytes(UTF_8);
            assertThat(read(bytes, format))
                .map(it -> JSON.readTree(it.json()).path("body").asString())
                .isEqualTo(bodies);
            bytes[random.nextInt(60)] = (byte) random.nextInt(256);
            check(bytes);
          });
    }
  }

  /** Any input gives messages that can be read again, or an error with a line. */
  private static void check(byte[] bytes) {
    for (String options : List.of("--key-separator=:", JSONL, CSV, CSV + " --key-field=key")) {
      try {
        for (InputMessage message : read(bytes, options.split(" ", -1))) {
          assertThat(read(message.json().getBytes(UTF_8), JSONL))
              .containsExactly(new InputMessage(1, message.json()));
        }
      } catch (InputException e) {
        assertThat(e).hasMessageMatching("(?s)line [1-9]\\d*: .+");
      }
    }
  }

  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void fuzz(byte[] bytes) {
    check(bytes);
  }
}
