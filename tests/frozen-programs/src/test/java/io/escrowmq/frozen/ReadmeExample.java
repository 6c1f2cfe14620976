package io.escrowmq.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Assembles an application from the README's settings, tables, declarations and methods. */
final class ReadmeExample {

  private ReadmeExample() {}

  /** Returns the application's folder. Only the server's address differs from the README. */
  static Path write(String nameServer) throws IOException {
    String page = Files.readString(Build.CURRENT.tree().resolve("README.md"));
    String version = find(page, "`io.escrowmq:escrowmq-spring-boot-starter:(.*?)`");
    assertThat(Build.CURRENT.tree().resolve("pom.xml"))
        .as("the README names the version that ./mq install provides")
        .content()
        .contains("\n  <version>" + version + "</version>");
    String settings = find(page, "```properties\n(.*?)```");
    assertThat(settings).contains("127.0.0.1:9876");
    assertThat(settings.lines().filter(it -> it.startsWith("escrowmq."))).hasSizeLessThan(3);

    Path folder = Build.newFolder("readme");
    Files.writeString(
        folder.resolve("application.properties"), settings.replace("127.0.0.1:9876", nameServer));
    Files.writeString(folder.resolve("schema.sql"), find(page, "```sql\n(.*?)```"));
    Files.writeString(folder.resolve("Bank.java"), source(page));
    return folder;
  }

  private static String source(String page) {
    return """
    package bank;

    import %s.*;
    import org.springframework.beans.factory.annotation.Autowired;
    import org.springframework.boot.SpringApplication;
    import org.springframework.boot.autoconfigure.SpringBootApplication;
    import org.springframework.jdbc.core.simple.JdbcClient;
    import org.springframework.transaction.annotation.Transactional;

    @SpringBootApplication
    public class Bank {
      %s
      @Autowired %s;
      @Autowired %s;
      %s
      public static void main(String[] arguments) {
        try (var context = SpringApplication.run(Bank.class, arguments)) {
          context.getBean(Bank.class).pay(new Transfer("t-1", "ann", "bob", 100));
          var balances = context.getBean(JdbcClient.class).sql("select cents from account order by owner");
          org.awaitility.Awaitility.waitAtMost(java.time.Duration.ofMinutes(2))
              .until(() -> balances.query(Long.class).list().toString(), "[900, 1100]"::equals);
          System.out.println("recount ok");
        }
      }
    }
    """
        .formatted(
            find(page, "the package `(.*?)`"),
            find(page, "`(record .*?)`"),
            find(page, "`(JdbcClient .*?)`"),
            find(page, "`(EscrowTemplate .*?)`"),
            find(page, "```java\n(.*?)```"));
  }

  /** Joins the first group of all matches. */
  private static String find(String text, String regex) {
    List<String> found =
        Pattern.compile(regex, Pattern.DOTALL)
            .matcher(text)
            .results()
            .map(it -> it.group(1))
            .toList();
    assertThat(found).as(regex).isNotEmpty();
    return String.join("\n", found);
  }
}
