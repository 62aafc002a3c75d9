package io.github.leadershipjournal.druid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.druid.java.util.common.DateTimes;
import org.apache.druid.server.coordinator.duty.DutyGroupStatus;
import org.joda.time.DateTime;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

class DutyCheckTest {
  private static final String ASSIGNING = "HistoricalManagementDuties";

  @Test
  void aFollowerHasNoDuties() {
    assertNull(run(Duration.ZERO));
  }

  @Test
  void aNewLeaderHasTimeToBegin() {
    assertNull(run(Duration.ofMinutes(9)));
    assertEquals("no run of " + ASSIGNING + " has begun for 660 s", run(Duration.ofMinutes(11)));
  }

  @Test
  void onlyTheDutiesThatAssignSegmentsCount() {
    DateTime now = DateTimes.nowUtc();
    assertNull(run(Duration.ofHours(1), group(ASSIGNING, now.minusMinutes(9))));
    assertEquals(
        "no run of " + ASSIGNING + " has begun for 660 s",
        run(Duration.ofHours(1), group(ASSIGNING, now.minusMinutes(11)), group("Other", now)));
  }

  @Test
  void aDruidThatShowsItsDutiesInAnotherWayIsNotUnfit() {
    List<LinkageError> told = new ArrayList<>();
    DutyCheck check =
        new DutyCheck(
            () -> {
              throw new NoSuchMethodError("getStatusOfDuties");
            },
            () -> Duration.ofHours(1),
            Duration.ofMinutes(10),
            told::add);
    assertNull(check.getUnhealthyReason());
    assertNull(check.getUnhealthyReason());
    assertEquals(1, told.size());
  }

  private static String run(Duration leading, DutyGroupStatus... groups) {
    return new DutyCheck(
            () -> List.of(groups), () -> leading, Duration.ofMinutes(10), Assertions::fail)
        .getUnhealthyReason();
  }

  private static DutyGroupStatus group(String name, DateTime begun) {
    return new DutyGroupStatus(name, null, List.of(), begun, null, 0, 0);
  }
}
