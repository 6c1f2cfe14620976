package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.escrowmq.json.PayloadOrigin;
import java.nio.charset.Charset;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonSerialize;

/** A value of a stream is not stored without its state. */
class JsonFormatTest {

  static class Balance {
    private final long cents;

    Balance(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }

    public boolean isPositive() {
      return cents > 0;
    }
  }

  @JsonSerialize(using = CentsSerializer.class)
  static final class Serialized extends Balance {
    @JsonCreator
    Serialized(@JsonProperty("amount") long cents) {
      super(cents);
    }
  }

  static final class CentsSerializer extends ValueSerializer<Balance> {
    @Override
    public void serialize(Balance value, JsonGenerator json, SerializationContext context) {
      json.writeStartObject().writeNumberProperty("amount", value.cents()).writeEndObject();
    }
  }

  @Test
  void aValueWithOnlyAComputedPropertyIsRefused() {
    assertThatThrownBy(() -> Format.json(Balance.class).encode(new Balance(100)))
        .hasMessageContaining("does not write the fields [cents]");
    assertThatThrownBy(() -> Format.jsonList(Balance.class).encode(List.of(new Balance(100))))
        .hasMessageContaining("[cents]");
  }

  static final class Account extends Balance {
    public final String owner = "ann";

    Account(long cents) {
      super(cents);
    }
  }

  static final class Booking {
    public long cents;
  }

  @Test
  void theLossOfAFieldIsRefused() {
    assertThatThrownBy(() -> Format.json(Account.class).encode(new Account(100)))
        .hasMessageContaining("does not write the fields [cents]");
    assertThatThrownBy(() -> Format.jsonList(Account.class).encode(List.of(new Account(100))))
        .hasMessageContaining("does not write the fields [cents]");
  }

  @Test
  void thePrimitivesOfAClassAreRequired() {
    Format<Booking> strict = Format.json(Booking.class);
    byte[] complete = "{\"cents\":100}".getBytes(UTF_8);
    byte[] renamed = "{\"amount\":100}".getBytes(UTF_8);

    assertThat(strict.encode(strict.decode(complete))).isEqualTo(complete);
    assertThatThrownBy(() -> strict.decode(renamed)).hasMessageContaining("[cents] are required");
    assertThatThrownBy(() -> Format.jsonList(Booking.class).decode("[{}]".getBytes(UTF_8)))
        .hasMessageContaining("are required");
  }

  @Test
  void aByteOrderMarkHidesNoMissingPrimitive() {
    for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
      assertThatThrownBy(() -> Format.json(Booking.class).decode("\uFEFF{}".getBytes(charset)))
          .hasMessageContaining("[cents] are required");
    }
  }

  static final class Wallet {
    public long cents;
    public int limit = 50;
  }

  @Test
  void storedStateMayLackAnAddedFieldButAnInputMayNot() {
    Topology first = Topology.of("wallets");
    first.table("in", Format.text(), Format.json(Booking.class));
    TestStreams test = TestStreams.of(first, Instant.EPOCH, OnPoison.DEAD_LETTER);
    test.sendBytes("in", 0, "ann", "{\"cents\":100}".getBytes(UTF_8));

    Topology second = Topology.of("wallets");
    Table<String, Wallet> wallets = second.table("in", Format.text(), Format.json(Wallet.class));
    test.upgrade(second);
    test.sendBytes("in", 0, "ann", "{\"limit\":1}".getBytes(UTF_8));

    assertThat(test.deadLetters()).singleElement().asString().contains("[cents] are required");
    Wallet stored = test.get(wallets, "ann").orElseThrow();
    assertThat(stored.cents).isEqualTo(100);
    assertThat(stored.limit).isEqualTo(50);
  }

  @Test
  void storedStateMayLackAFieldThatWasNotWritten() {
    Format<StreamMessage<Wallet>> format = Format.message(Format.json(Wallet.class));
    byte[] stored = Format.message(Format.text()).encode(StreamMessage.of("{\"limit\":7}"));

    assertThat(StandardFormats.decoded(format, stored).value().limit).isEqualTo(7);
    assertThatThrownBy(() -> format.decode(stored)).hasMessageContaining("[cents] are required");
  }

  @Test
  void aRenamedFieldOfStoredStateIsNotReadAsZero() {
    byte[] stored = "[{\"amount\":100}]".getBytes(UTF_8);

    assertThatThrownBy(() -> StandardFormats.decoded(Format.jsonList(Booking.class), stored))
        .hasMessageContaining("[cents] are required")
        .hasMessageContaining("@JsonAlias");
  }

  static final class Fee {
    public long amount;
  }

  static final class Charge {
    public long cents;
    public Fee fee;
  }

  record Limit(long cents, long limitCents) {}

  @Test
  void aNestedMemberWithTheFormerNameHidesNoRename() {
    byte[] stored = "{\"amount\":500,\"fee\":{\"amount\":3}}".getBytes(UTF_8);

    assertThatThrownBy(() -> StandardFormats.decoded(Format.json(Charge.class), stored))
        .hasMessageContaining("[cents] are required");
  }

  @Test
  void aRecordOfStoredStateNeedsAllItsPrimitives() {
    byte[] stored = "{\"cents\":500}".getBytes(UTF_8);

    assertThatThrownBy(() -> StandardFormats.decoded(Format.json(Limit.class), stored))
        .hasMessageContaining("[limitCents] are required");
  }

  record Transfer(String to, long cents) {}

  record Renamed(String payee, long cents) {}

  @Test
  void aRenamedTextOfStoredStateIsNotReadAsNull() {
    byte[] stored = Format.json(Renamed.class).encode(new Renamed("bob", 1));

    assertThatThrownBy(() -> StandardFormats.decoded(Format.json(Transfer.class), stored))
        .hasMessageContaining("[to] are required");
  }

  /** Is written as a sender writes it that has renamed the member. */
  @JsonSerialize(using = RenamingSerializer.class)
  static final class Drifting {
    public String to;
  }

  static final class RenamingSerializer extends ValueSerializer<Drifting> {
    @Override
    public void serialize(Drifting value, JsonGenerator json, SerializationContext context) {
      json.writeStartObject().writeStringProperty("payee", "bob").writeEndObject();
    }
  }

  @Test
  void aMemberThatTheStarterHasRenamedReachesNoStreamOrTable() {
    Topology topology = Topology.of("transfers");
    topology.stream("events", Format.json(Drifting.class)).to("out");
    topology.table("rows", Format.text(), Format.json(Drifting.class));
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, OnPoison.DEAD_LETTER);
    StreamMessage<Drifting> foreign = StreamMessage.of(new Drifting());
    String header = PayloadOrigin.checksum(Format.json(Drifting.class).encode(new Drifting()));

    test.send("events", "bob", foreign);
    assertThat(test.deadLetters()).isEmpty();
    test.send("events", "bob", foreign.withProperty(PayloadOrigin.HEADER, header));
    test.send("rows", "bob", foreign.withProperty(PayloadOrigin.HEADER, header));

    assertThat(test.deadLetters()).hasSize(2).allMatch(it -> it.contains("[to] are required"));
  }

  static class Payment {
    public long cents;
  }

  static final class ForeignPayment extends Payment {
    public String currency = "EUR";
  }

  @Test
  void aSubclassOfTheDeclaredClassIsRefused() {
    assertThatThrownBy(() -> Format.json(Payment.class).encode(new ForeignPayment()))
        .hasMessageContaining("would not arrive with its class");
  }

  @Test
  void aClassWithItsOwnSerializerIsAccepted() {
    assertThat(Format.json(Serialized.class).encode(new Serialized(100)))
        .asString(UTF_8)
        .isEqualTo("{\"amount\":100}");
  }
}
