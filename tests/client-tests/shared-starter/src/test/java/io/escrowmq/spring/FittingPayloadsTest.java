package io.escrowmq.spring;

import static java.lang.constant.ConstantDescs.INIT_NAME;
import static java.lang.constant.ConstantDescs.MTD_void;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.escrowmq.json.PayloadOrigin;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.invoke.MethodHandles;
import java.time.DayOfWeek;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.MessageConversionException;

/** A receiver acts on no message of another type, and on none with a renamed member. */
class FittingPayloadsTest {
  private final PayloadFixture fixture = new PayloadFixture();

  record Transfer(String to, long cents) {}

  interface Renamed {
    record Transfer(Object payee, long cents) {}
  }

  interface Extended {
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Transfer(String to, long cents, String via) {}
  }

  interface Earlier {
    record Transfer(long cents) {}
  }

  static final class Bank {
    Object single(Transfer transfer) {
      return transfer;
    }

    Object message(Message<Transfer> transfer) {
      return transfer.getPayload();
    }

    Object batch(List<Transfer> transfers) {
      return transfers.getFirst();
    }

    Object wrapped(Envelope<Transfer> envelope) {
      return envelope.data();
    }

    Object completed(Payment.Completed event) {
      return event;
    }
  }

  private Object call(String method, IncomingMessage message) throws Exception {
    return fixture.call(new Bank(), method, message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"single", "message", "batch"})
  void aRenamedMemberIsRefused(String method) {
    for (Object payee : List.of("bob", 7, true, List.of("bob"), Map.of("name", "bob"))) {
      assertThatThrownBy(() -> call(method, fixture.sent(new Renamed.Transfer(payee, 1))))
          .isInstanceOf(MessageConversionException.class)
          .hasMessageContainingAll("[to] are required", "[payee]");
    }
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(value = Card.class, name = "card"))
  interface Means {}

  record Card(Transfer first, String number) implements Means {}

  static final class Flat {
    @JsonUnwrapped public Transfer transfer;
    public String note;
  }

  record Nested(Set<Transfer> set, Map<String, List<Transfer>> map, Means means, Flat flat) {}

  /** Returns JSON as the starter of a sender sends it, whose classes omit no member. */
  private IncomingMessage described(String json) {
    return fixture.json(
        json, PayloadOrigin.HEADER, PayloadOrigin.checksum(fixture.json(json).body()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'set':[{'to':'a','cents':2},{?,'cents':1}]}",
        "{'map':{'a':[{'cents':1,?}]}}",
        "{'means':{'@type':'card','first':{?,'cents':1},'number':'1'}}",
        "{'means':{'first':{?,'cents':1},'@type':'card','number':'1'}}",
        "{'flat':{'note':'a',?,'cents':1}}"
      })
  void aRenamedMemberIsRefusedAtAnyDepth(String json) {
    assertThat(fixture.read(described(json.replace("?", "'to':'b','via':{'a':[1]}")), Nested.class))
        .isNotNull();
    assertThatThrownBy(
            () -> fixture.read(described(json.replace("?", "'payee':'b'")), Nested.class))
        .hasMessageContaining("[to] are required");
  }

  /** Keeps the getters of its members' former names, and has a computed member. */
  record Kept(String payee, Long cents, List<String> labels) {
    public String getTo() {
      return payee;
    }

    public long getAmount() {
      return cents;
    }

    public List<String> getTags() {
      return labels == null ? List.of() : labels;
    }

    public boolean isLarge() {
      return cents != null && cents > 1000;
    }
  }

  static final class KeptPart {
    public String payee;

    public String getTo() {
      return payee;
    }
  }

  static final class KeptWhole {
    @JsonUnwrapped public KeptPart part;
    public String note;
  }

  @Test
  void aGetterWithTheFormerNameHidesNoRename() {
    Map.of(
            "{'to':'bob','cents':1,'labels':[]}", "[payee]",
            "{'payee':'bob','amount':1,'labels':[]}", "[cents]",
            "{'payee':'bob','cents':1,'tags':['a']}", "[labels]")
        .forEach((json, absent) ->
            assertThatThrownBy(() -> fixture.read(described(json), Kept.class), json)
                .hasMessageContaining(absent + " are required"));
    assertThatThrownBy(() -> fixture.read(described("{'to':'bob','note':'a'}"), KeptWhole.class))
        .hasMessageContainingAll("[payee] are required", "[to]");
  }

  @Test
  void aComputedMemberIsNoRenameOfAnAddedOne() {
    String earlier = "{'payee':'bob','to':'bob','cents':1,'amount':1,'large':false,'tags':[]}";

    assertThat(fixture.read(described(earlier), Kept.class)).isEqualTo(new Kept("bob", 1L, null));
    assertThat(fixture.read(described("{'payee':'bob','to':'bob'}"), KeptWhole.class))
        .hasFieldOrPropertyWithValue("part.payee", "bob");
  }

  record Optionals(@Nullable String note, @JsonAlias("payee") String to) {}

  @JsonIgnoreProperties("via")
  record Ignoring(String note) {}

  @Test
  void compatibleChangesPass() throws Exception {
    Transfer withoutPayee = new Transfer(null, 1);

    assertThat(call("single", fixture.sent(new Extended.Transfer("bob", 1, "web"))))
        .isEqualTo(new Transfer("bob", 1));
    assertThat(call("single", fixture.sent(new Extended.Transfer(null, 1, "web"))))
        .isEqualTo(withoutPayee);
    assertThat(call("single", fixture.sent(new Earlier.Transfer(1)))).isEqualTo(withoutPayee);
    assertThat(call("single", fixture.sent(new Renamed.Transfer(null, 1)))).isEqualTo(withoutPayee);
    assertThat(fixture.read(described("{'payee':'a','via':'web'}"), Optionals.class))
        .isEqualTo(new Optionals(null, "a"));
    assertThat(fixture.read(described("{'via':'web'}"), Ignoring.class))
        .isEqualTo(new Ignoring(null));
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Account(String id, String bank) {}

  record Order(String id, Account account) {}

  interface Later {
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Order(String orderId, Account account) {}
  }

  interface Wider {
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Order(String id, Account account, long bank) {}
  }

  @Test
  void aMemberThatAnotherClassMayOmitIsStillRenamed() {
    Account account = new Account("ann", null);

    assertThatThrownBy(() -> fixture.read(fixture.sent(new Later.Order("7", account)), Order.class))
        .hasMessageContainingAll("[id] are required", "[orderId]");
    assertThat(fixture.read(fixture.sent(new Wider.Order(null, account, 1)), Order.class))
        .isEqualTo(new Order(null, account));
  }

  @Test
  void aSenderWithoutTheHeaderMayOmitNulls() throws Exception {
    String json = "{'cents':1,'via':'web'}";
    String copied = fixture.sent(new Transfer("a", 2)).header(PayloadOrigin.HEADER).orElseThrow();

    for (IncomingMessage message :
        List.of(
            fixture.json(json),
            fixture.json(json, "ESCROW_TYPE", "Transfer"),
            fixture.json(json, PayloadOrigin.HEADER, copied))) {
      assertThat(call("single", message)).isEqualTo(new Transfer(null, 1));
    }
  }

  @Test
  void anotherSpellingIsRefusedFromAnySender() {
    assertThatThrownBy(() -> call("single", fixture.json("{'To':'bob','cents':1}")))
        .hasMessageContaining("[to] are required");
  }

  record Refund(String to, long cents) {}

  @EscrowHandler.TypeName("Transfer")
  record Declared(String to, long cents) {}

  record Envelope<T>(T data) {}

  interface Payment {
    record Completed(long cents) {}
  }

  interface Reversal {
    record Completed(long cents) {}
  }

  @Test
  void anotherTypeIsRefused() throws Exception {
    Refund refund = new Refund("bob", 1);
    Map.of(
            "single",
            refund,
            "message",
            refund,
            "batch",
            refund,
            "wrapped",
            new Envelope<>(refund),
            "completed",
            new Reversal.Completed(1))
        .forEach((method, payload) ->
            assertThatThrownBy(() -> call(method, fixture.sent(payload)), method)
                .hasMessageContaining("is not a"));
    assertThatThrownBy(() -> fixture.read(fixture.sent(refund), Transfer.class), "a reply")
        .hasMessageContaining("type Refund");
    assertThat(call("single", fixture.sent(new Declared("bob", 1))))
        .isEqualTo(new Transfer("bob", 1));
    assertThat(call("wrapped", fixture.sent(new Envelope<>(new Transfer("bob", 1)))))
        .isEqualTo(new Transfer("bob", 1));
  }

  static class Entity {
    public long cents = 1;
  }

  @Test
  void aLazyProxyIsSentAsItsEntity() throws Exception {
    ClassDesc entity = ClassDesc.of(Entity.class.getName());
    byte[] code =
        ClassFile.of()
            .build(
                ClassDesc.of(Entity.class.getName() + "$HibernateProxy"),
                type ->
                    type.withSuperclass(entity)
                        .withMethodBody(
                            INIT_NAME,
                            MTD_void,
                            ClassFile.ACC_PUBLIC,
                            it ->
                                it.aload(0).invokespecial(entity, INIT_NAME, MTD_void).return_()));
    Object proxy = MethodHandles.lookup().defineClass(code).getConstructor().newInstance();

    assertThat(fixture.read(fixture.sent(proxy), Entity.class))
        .isExactlyInstanceOf(Entity.class)
        .hasFieldOrPropertyWithValue("cents", 1L);
  }

  @Test
  void aReleasedSenderMayUseOneOtherName() throws Exception {
    String json = "{'to':'bob','cents':1}";

    assertThat(call("single", fixture.json(json, "ESCROW_TYPE", "MoneySent")))
        .isEqualTo(new Transfer("bob", 1));
    assertThatThrownBy(() -> call("single", fixture.json(json, "ESCROW_TYPE", "MoneyReturned")))
        .hasMessageContaining("is not a");
    assertThatThrownBy(() ->
            call(
                "batch",
                fixture.json(
                    json, "ESCROW_TYPE", "Refund", "ESCROW_CLASS", Refund.class.getName())))
        .hasMessageContaining("is not a");
  }

  record Validated(String iban) {
    Validated {
      throw new IllegalArgumentException("not an IBAN: " + iban);
    }
  }

  static class Balances {
    public long total;
    private final Map<String, Long> byAccount = new HashMap<>();

    @JsonAnySetter
    void put(String account, long cents) {
      byAccount.put(account, cents);
    }
  }

  record Limits(long total, @JsonAnySetter Map<String, Long> byAccount) {}

  static final class Report {
    @JsonUnwrapped public Balances balances;
  }

  record Typed(
      Long cents,
      UUID id,
      DayOfWeek day,
      Map<String, Long> map,
      Means means,
      Validated own,
      Balances balances,
      Limits limits,
      Report report) {}

  static Stream<Arguments> secrets() {
    return Stream.of(
        arguments("{'cents':'4711x'}", "$.cents"),
        arguments("{'cents':4711.5}", "$.cents"),
        arguments("{'cents':47114711471147114711}", "$.cents"),
        arguments("{'id':'4711'}", "$.id"),
        arguments("{'day':'D4711'}", "$.day"),
        arguments("{'map':{'4711':'x'}}", "$.map.*"),
        arguments("{'balances':{'total':1,'4711':'x'}}", "$.balances.*"),
        arguments("{'balances':{'4711':1,'total':'x'}}", "$.balances.total"),
        arguments("{'balances':{'4711':1}}", "$.balances"),
        arguments("{'limits':{'4711':'x','total':1}}", "$.limits.*"),
        arguments("{'limits':{'4711':1}}", "$.limits"),
        arguments("{'report':{'total':1,'4711':'x'}}", "$.report.*"),
        arguments("{'report':{'4711':1}}", "$.report"),
        arguments("{'means':{'@type':'4711'}}", "$.means"),
        arguments("{'own':{'iban':'4711'}}", "$.own"),
        arguments("x4711", "$"));
  }

  @ParameterizedTest
  @MethodSource("secrets")
  void anErrorNamesThePathAndTheTypeButNoValue(String json, String path) {
    assertThatThrownBy(() -> fixture.read(fixture.json(json), Typed.class))
        .hasMessageContainingAll(Typed.class.getName(), "at " + path + ":")
        .satisfies(e -> {
          StringWriter log = new StringWriter();
          e.printStackTrace(new PrintWriter(log));
          assertThat(log.toString()).doesNotContain("4711");
        });
  }
}
