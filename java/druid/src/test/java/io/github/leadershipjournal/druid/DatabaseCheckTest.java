package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.concurrent.Callable;
import java.util.concurrent.SynchronousQueue;
import org.apache.druid.metadata.MetadataStorageConnectorConfig;
import org.apache.druid.metadata.MetadataStorageTablesConfig;
import org.apache.druid.metadata.storage.derby.DerbyConnector;
import org.apache.druid.segment.metadata.CentralizedDatasourceSchemaConfig;
import org.joda.time.Duration;
import org.junit.jupiter.api.Test;
import org.skife.jdbi.v2.DBI;

class DatabaseCheckTest {
  private final JournaldConfig config = new JournaldConfig();

  @Test
  void aQueryThatHangsIsAbandoned() throws Exception {
    config.checkPeriod = Duration.millis(20);
    config.checkTimeout = Duration.millis(10);
    DatabaseCheck check = new DatabaseCheck(new SynchronousQueue<>()::take, config);
    assertEquals("no answer after 20 ms", check.getUnhealthyReason());
  }

  @Test
  void aDatabaseThatIsReadOnlyFails() throws Exception {
    config.checkTimeout = Duration.standardMinutes(1);
    System.setProperty("derby.stream.error.file", "target/derby.log");
    DBI database = new DBI("jdbc:derby:memory:checked;create=true");
    DerbyConnector connector =
        new DerbyConnector(
            null,
            MetadataStorageConnectorConfig::new,
            () -> MetadataStorageTablesConfig.fromBase("druid"),
            database,
            new CentralizedDatasourceSchemaConfig()) {};
    DatabaseCheck check = new DatabaseCheck(DatabaseCheck.query(connector, "druid_config"), config);
    assertNull(check.getUnhealthyReason(), "before the table exists");
    connector.createConfigTable();
    assertNull(check.getUnhealthyReason());

    database.withHandle(handle ->
        handle.update(
            "CALL SYSCS_UTIL.SYSCS_SET_DATABASE_PROPERTY("
                + "'derby.database.defaultConnectionMode', 'readOnlyAccess')"));
    assertTrue(check.getUnhealthyReason().contains("read-only"), check.getUnhealthyReason());
  }

  @Test
  void theReasonIsTheRootCause() throws Exception {
    Callable<?> query =
        () -> {
          throw new SQLException("jdbc:x://db?password=secret", new SQLException("refused"));
        };
    assertEquals(
        "java.sql.SQLException: refused", new DatabaseCheck(query, config).getUnhealthyReason());
  }
}
