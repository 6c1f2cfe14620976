package io.escrowmq.server.comparison;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Opens, decides, lists and exports transactions and sagas. */
record TransactionScenarios(ComparedSite site, Random random, int size) {

  static List<List<String>> columns(JsonNode csv, int... numbers) {
    return csv.valueStream()
        .map(
            row -> IntStream.of(numbers).mapToObj(it -> row.asString().split(",", -1)[it]).toList())
        .toList();
  }

  static List<JsonNode> findings(JsonNode overview, String code) {
    return overview
        .path("findings")
        .valueStream()
        .filter(it -> it.path("code").asString().equals(code))
        .toList();
  }

  private RecordedResult anyPort(String request) {
    return random.nextBoolean() ? app().rest(request) : app().http(request);
  }

  /** The four-eyes rule forbids the administrator to act as a producer. */
  private ComparedSite app() {
    return site.as("producer");
  }

  private void create(String topic) {
    site.rest("POST topics {'name':'" + topic + "','queues':2}");
    site.rest("PUT users/producer {'secret':'producer-secret'}");
    site.rest(
        "PUT users/producer/rights {'entries':"
            + Stream.of("Topic:*", "Group:*")
                .map("{'resource':'%s','actions':['Pub','Sub'],'decision':'ALLOW'}"::formatted)
                .toList()
            + "}");
  }

  private String open(String group, int number) {
    String opening = "POST transactions {'group':'%s','key':'%1$s-%s'}".formatted(group, number);
    String id = app().rest(opening).text("/id");
    String adding =
        "POST transactions/%s/messages {'group':'%s','sequence':0,'topic':'%2$s','body':'b%s','orderingKey':'k%3$s'}"
            .formatted(id, group, number);
    app().rest(adding);
    app().http(opening).select(it -> it.path("id").asString().equals(id));
    app().http(adding);
    return id;
  }

  void decisions() {
    create("shop");
    List<String> ids =
        new ArrayList<>(IntStream.range(0, size).mapToObj(it -> open("shop", it)).toList());
    Collections.shuffle(ids, random);
    site.rest("GET transactions?group=shop").only("transactions");
    app().pages("checks/shop", "transactions", 4).unordered();
    app().http("GET checks/shop").only("transactions").unordered();
    site.rest("GET transactions/" + ids.getFirst());
    for (int i = 0; i < size; i++) {
      Consumer<String> port = i % 2 == 0 ? app()::rest : app()::http;
      String id = ids.get(i);
      port.accept("GET transactions/" + id + "/messages?group=shop");
      String commit = "POST transactions/" + id + "/commit {'group':'shop','messages':[0]}";
      String rollback = "POST transactions/" + id + "/rollback {'group':'shop'}";
      port.accept(
          List.of(commit, rollback, "POST checks/shop/" + id + " {'decision':'commit'}")
              .get(i % 3));
      anyPort(i % 3 == 1 ? commit : rollback).refused();
    }
    site.pages(
        "transactions?group=shop&state=committed,rolled-back",
        "transactions",
        2 + random.nextInt(4));
    site.await("GET transactions/conflicts", it -> it.path("events").size() == size).unordered();
    site.await(
            "GET overview",
            it ->
                findings(it, "TRANSACTION_CONFLICTS").stream()
                    .anyMatch(finding -> finding.path("count").asInt() == size))
        .select(it -> findings(it, "TRANSACTION_CONFLICTS"))
        .without("command");
    site.pages("messages?topic=shop", "messages", size);
    site.rest("GET transactions/export?from=1d").select(it -> columns(it, 1, 3, 4));
    site.rest("GET transactions/export?from=1d&format=json");
    site.rest("GET transactions/export?from=1d&format=pdf").refused();
    site.mq("tx list --key shop-1 --json");
    site.rest("GET transactions/blockers");
  }

  void manualDecisions() {
    create("bank");
    List<String> ids = IntStream.range(0, size).mapToObj(it -> open("bank", it)).toList();
    ids.forEach(it ->
        site.rest("POST transactions/" + it + "/decision {'decision':'commit','reason':'ticket'}"));
    site.rest("GET transactions/proposals").unordered();
    site.rest("GET overview")
        .select(it ->
            List.of(
                it.path("well"), it.at("/counts/transactions"), findings(it, "DECISIONS_PROPOSED")))
        .without("command");
    site.rest("POST transactions/" + ids.getFirst() + "/withdraw {'reason':'mistake'}");
    site.rest("POST transactions/" + ids.getFirst() + "/rearm {'reason':'not parked'}").refused();
    site.rest("PUT users/bob {'secret':'bob-secret','roles':['SETTLE']}");
    JsonNode preview =
        site.rest(
                "POST transactions/decisions {'decision':'commit','preview':true,'all':{'group':'bank','proposed':true}}")
            .json();
    site.as("bob")
        .rest(
            "POST transactions/decisions {'decision':'commit','reason':'agreed','handles':"
                + preview.path("handles")
                + "}");
    site.rest("GET topics/bank");
  }

  void sagas() {
    create("book");
    site.rest("POST groups {'name':'book'}");
    for (int i = 0; i < size; i++) {
      String start =
          "POST messages {'topic':'EMQ_SAGA','body':{'saga':'trip','key':'t"
              + i
              + "','steps':[{'name':'book','command':1}]}}";
      site.http(start);
      site.await("GET sagas?saga=trip&key=t" + i, it -> !it.path("sagas").isEmpty());
      site.rest(start);
    }
    String id = site.pages("sagas", "sagas", 4).text("/sagas/" + random.nextInt(size) + "/id");
    JsonNode commands = site.receive("HTTP", "book", "book", size).only("keys").json();
    site.rest("GET sagas/" + id);
    site.rest("POST sagas/" + id + "/retry {'reason':'stuck'}");
    site.rest("POST sagas/" + id + "/turn-back {'reason':'stuck'}");
    site.rest("POST sagas/" + id + "/withdraw {'reason':'mistake'}");
    site.rest(
        "POST sagas/"
            + id
            + "/answer {'step':'book','outcome':'done','answer':'1','reason':'booked'}");
    for (String command : commands.findValuesAsString("body")) {
      Consumer<String> port = random.nextBoolean() ? site::rest : app()::http;
      port.accept(
          "POST messages {'topic':'EMQ_SAGA','body':{'done':1,'token':"
              + JsonMapper.shared().readTree(command).path("token")
              + "}}");
    }
    site.await("GET sagas?status=complete", it -> it.path("sagas").size() == size).unordered();
  }
}
