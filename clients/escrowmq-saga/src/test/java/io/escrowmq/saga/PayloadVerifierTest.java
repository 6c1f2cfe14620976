package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;

/** Strict reading does not depend on the mapper's settings. */
final class PayloadVerifierTest {
  private static final long SEED = Long.getLong("escrowmq.seed", 53);

  enum Currency {
    EUR
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Debit(String iban, long cents) {}

  record Aliased(@JsonAlias("account") String iban, String note) {}

  record Annotated(@JsonProperty("n") int count, @JsonProperty("c") long cents) {}

  record Computed(long cents) {
    public boolean isLarge() {
      return cents > 1000;
    }
  }

  record Trip(String city) {
    public int getDaysUntilDeparture() {
      return 2;
    }
  }

  record Batch(List<Debit> list, Set<Debit> set, Map<String, Debit> map, Optional<Debit> one) {}

  record Amounts(double rate, BigDecimal exact, Currency currency) {}

  record Times(Instant at, OffsetDateTime local) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Card.class))
  sealed interface Means {}

  record Card(String number) implements Means {}

  /** Has no getter, so a mapper writes nothing for it. */
  static final class Bean {
    private String iban;

    public void setIban(String iban) {
      this.iban = iban;
    }

    @Override
    public String toString() {
      return iban;
    }
  }

  static Stream<PayloadCodec> lenientMappers() {
    return Stream.of(
            JsonInclude.Include.ALWAYS,
            JsonInclude.Include.NON_NULL,
            JsonInclude.Include.NON_DEFAULT)
        .map(inclusion ->
            JsonMapper.builder()
                .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(EnumFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
                .changeDefaultPropertyInclusion(it -> it.withValueInclusion(inclusion))
                .build())
        .map(mapper -> new PayloadCodec(SagaJson.of(mapper)));
  }

  private static Object read(PayloadCodec codec, String json, Class<?> type) {
    return codec.read("the command", json.replace('\'', '"'), type);
  }

  private static void rejects(PayloadCodec codec, String json, Class<?> type, String cause) {
    assertThatThrownBy(() -> read(codec, json, type), json).hasMessageContaining(cause);
  }

  @ParameterizedTest
  @MethodSource("lenientMappers")
  void aComputedNumberIsNoLoss(PayloadCodec codec) {
    assertThat(read(codec, "{'city':'Oslo','daysUntilDeparture':3}", Trip.class))
        .isEqualTo(new Trip("Oslo"));
  }

  @ParameterizedTest
  @MethodSource("lenientMappers")
  void anAbsentPrimitiveIsRejectedAtAnyDepth(PayloadCodec codec) {

    for (String batch :
        List.of(
            "{'list':[?]}",
            "{'set':[{'iban':'bob','cents':5},?]}",
            "{'map':{'a':?}}",
            "{'one':?}")) {
      String renamed = batch.replace("?", "{'iban':'ann','amount':1}");

      assertThat(
              read(codec, batch.replace("?", "{'iban':null,'cents':0,'via':'web'}"), Batch.class))
          .isNotNull();
      rejects(codec, renamed, Batch.class, "[cents] are required");
    }
    assertThat(read(codec, "{'@type':'Card'}", Means.class)).isEqualTo(new Card(null));
    rejects(codec, "{'@type':'Card','number':1,'number':2}", Means.class, "several values");
  }

  interface DebitMixIn {
    @JsonAlias("amount")
    long cents();
  }

  @Test
  void aFractionIsRejectedUnderANameThatOnlyTheMapperKnows() {
    PayloadCodec codec =
        new PayloadCodec(
            SagaJson.of(JsonMapper.builder().addMixIn(Debit.class, DebitMixIn.class).build()));

    rejects(codec, "{'amount':19.90}", Debit.class, "cannot hold");
    rejects(codec, "{'amount':0.5}", Debit.class, "cannot hold");
    assertThat(read(codec, "{'iban':null,'cents':19,'rate':19.90}", Debit.class))
        .isEqualTo(new Debit(null, 19));
    assertThat(read(codec, "{'amount':19}", Debit.class)).isEqualTo(new Debit(null, 19));
  }

  @ParameterizedTest
  @MethodSource("lenientMappers")
  void aChangedValueIsRejected(PayloadCodec codec) {
    rejects(codec, "{'iban':'ann','cents':19.90}", Debit.class, "at $.cents: a Long cannot hold");
    rejects(codec, "{'iban':'ann','cents':0.5}", Debit.class, "cannot hold");
    rejects(codec, "{'iban':'ann','cents':null}", Debit.class, "does not fit the type long");
    rejects(codec, "{'n':1,'c':19.90}", Annotated.class, "at $.c: a Long");
    rejects(codec, "'2026-01-01T23:30:00'", LocalDate.class, "a LocalDate cannot hold");
    rejects(codec, "[1,2.5]", long[].class, "at $[1]: a Long");
    rejects(codec, "{'rate':12345678901234567.89}", Amounts.class, "a Double cannot hold");
  }

  @ParameterizedTest
  @MethodSource("lenientMappers")
  void compatibleChangesAreAccepted(PayloadCodec codec) {
    assertThat(read(codec, "{'iban':'a','cents':19.00,'note':'x'}", Debit.class))
        .isEqualTo(new Debit("a", 19));
    assertThat(read(codec, "{'cents':1}", Debit.class)).isEqualTo(new Debit(null, 1));
    assertThat(read(codec, "{'account':'a'}", Aliased.class)).isEqualTo(new Aliased("a", null));
    assertThat(read(codec, "{'n':2,'c':1,'note':'x'}", Annotated.class))
        .isEqualTo(new Annotated(2, 1));
    assertThat(read(codec, "{'cents':1,'note':'x'}", Computed.class)).isEqualTo(new Computed(1));
    assertThat(read(codec, "{'iban':'a','note':'x'}", Bean.class)).hasToString("a");
    assertThat(read(codec, "{'rate':0.10000000000000001,'exact':1e3}", Amounts.class)).isNotNull();
    assertThat(read(codec, "{'at':1700000000,'local':'2026-01-01T10:00+02:00'}", Times.class))
        .isNotNull();
  }

  @Test
  void aNamingStrategyChangesNothing() {
    PayloadCodec codec =
        new PayloadCodec(
            SagaJson.of(
                JsonMapper.builder()
                    .propertyNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE)
                    .build()));

    assertThat(read(codec, "{'Iban':'a','Cents':1,'Note':2}", Debit.class))
        .isEqualTo(new Debit("a", 1));
    rejects(codec, "{'iban':'a','Cents':1}", Debit.class, "[Iban] are required");
  }

  @ParameterizedTest
  @MethodSource("lenientMappers")
  void whatOneMapperWritesEveryOtherReads(PayloadCodec codec) {
    Random random = new Random(SEED);
    JsonMapper writer = new JsonMapper();
    for (int i = 0; i < 300; i++) {
      List<Debit> debits = Stream.generate(() -> debit(random)).limit(random.nextInt(6)).toList();
      Map<String, Debit> byName = new HashMap<>();
      debits.forEach(debit -> byName.put("k\"],:" + debit.cents(), debit));
      Batch batch = new Batch(debits, Set.copyOf(debits), byName, debits.stream().findAny());
      String json = writer.writerWithDefaultPrettyPrinter().writeValueAsString(batch);

      assertThat(codec.read("a batch", json, Batch.class)).as("seed %s", SEED).isEqualTo(batch);
    }
  }

  private static Debit debit(Random random) {
    String[] names = {null, "", "0", "19.90", "{\"a\":[", "\\\n😀"};
    return new Debit(
        names[random.nextInt(names.length)], random.nextBoolean() ? 0 : random.nextLong());
  }
}
