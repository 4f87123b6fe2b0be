package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.client.TroupeClient;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

/** Drives the console in a real Chromium. */
@RequiresTestPrerequisite(TestPrerequisite.CHROMIUM)
@LongTest
final class ConsoleTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String HTML = "<img src=x onerror=alert(1)>";

  @TempDir Path dir;
  private ChromeDriver browser;

  @BeforeEach
  void startBrowser() {
    ChromeOptions options =
        new ChromeOptions()
            .setBinary(TestPrerequisite.find("chromium").orElseThrow().toFile())
            .addArguments(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
    if (TestPrerequisite.ROOT.isMet()) {
      options.addArguments("--no-sandbox");
    }
    browser =
        new ChromeDriver(
            new ChromeDriverService.Builder()
                .usingDriverExecutable(TestPrerequisite.find("chromedriver").orElseThrow().toFile())
                .build(),
            options);
  }

  @AfterEach
  void stopBrowser() {
    browser.quit();
  }

  private String text(String id) {
    return browser.findElement(By.id(id)).getText();
  }

  /** Returns the text of an element once it has the part. */
  private String await(String id, String part) {
    String[] seen = {""};
    try {
      TestConditionPoller.holds(
          part,
          LIMIT,
          () -> {
            seen[0] = text(id);
            return seen[0].contains(part);
          });
      return seen[0];
    } catch (AssertionError e) {
      throw new AssertionError(browser.findElement(By.tagName("body")).getText(), e);
    }
  }

  private String open(TroupeProcess console) {
    String url = console.readyLine().substring(console.readyLine().indexOf("http"));
    browser.get(url);
    return url;
  }

  private static TroupeProcess console(String node) throws IOException {
    return TroupeProcess.start(
        "The console is at", List.of("console", "--listen", "127.0.0.1:0", "--node", node));
  }

  @Test
  void showsALostOsdAndItsRecoveryAndNamesAsText() throws IOException {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir);
        TroupeProcess console = console(cluster.address())) {
      TroupeProcess lost = cluster.osd(OWN_PROCESS, 0);
      cluster.osd(TEST_JVM, 1);
      cluster.osd(TEST_JVM, 2);
      cluster.runCommand("keeps removed", "mkvol", HTML, "--replicas", "3", "--trash", "1d");
      try (TroupeClient client = cluster.connect()) {
        MultiTenantClusterFixture.write(
            client.openVolume(HTML).toCompletableFuture().join(), "/file", "x".repeat(4 << 20));
      }
      String url = open(console);

      await("volumes", "4.0 MiB");
      assertThat(text("volumes")).contains(HTML, "kept for 1 day");
      assertThat(browser.findElements(By.tagName("img"))).isEmpty();
      await("summary", "Nothing to rebuild");

      lost.kill();
      await("summary", "1 of 4 offline");
      await("summary", "lack a copy");
      await("safety", "some copies are missing");
      String[] copied =
          await("safety", "troupe osd remove")
              .lines()
              .filter(line -> line.startsWith("troupe"))
              .findAny()
              .orElseThrow()
              .replaceFirst(" ?Copy$", "")
              .split(" ", -1);

      cluster.osd(TEST_JVM, 3);
      try (TroupeProcess removal =
          TroupeProcess.start("", List.of(copied).subList(1, copied.length))) {
        await("summary", "Nothing to rebuild");
        await("summary", "4 online");
        assertThat(text("safety")).as(removal.output()).doesNotContain("missing");
      }

      browser.manage().window().setSize(new Dimension(500, 800));
      browser.findElement(By.cssSelector("#machines summary")).sendKeys(Keys.ENTER);
      await("machines", cluster.address());
      assertThat(browser.executeScript("return document.documentElement.scrollWidth <= innerWidth"))
          .isEqualTo(true);

      browser.get(URI.create(url).resolve("/state.json").toString());
      assertThat(browser.findElement(By.tagName("body")).getText())
          .isEqualTo("Open the whole address that troupe has printed, with its token.");
    }
  }

  @Test
  void loadsWithoutTheClusterAndKeepsItsLastState() throws IOException {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir);
        TroupeProcess console = console(cluster.address())) {
      String url = open(console);
      await("summary", "1 online");

      cluster.stopAll();
      browser.get(url);

      await("safety", "Last known state");
      assertThat(text("age")).matches("Updated \\d+ \\w+ ago");
      assertThat(text("stale")).contains("cluster");
    }
  }
}
