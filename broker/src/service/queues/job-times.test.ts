/** Cron schedules against a calendar that is searched half hour by half hour. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstRunMs, nextRunMs } from './job-times.ts'

const SLOT_MS = 30 * 60_000
const DAY_MS = 24 * 3_600_000

/** @param wall a date whose UTC fields show the local time. */
type Matches = (wall: Date) => boolean

interface Period {
  readonly timeZone: string
  readonly fromMs: number
  readonly toMs: number
}

function runsOf(cron: string, { timeZone, fromMs, toMs }: Period): string[] {
  const times = { everyMs: 0, cron, timeZone }
  const runs: string[] = []
  let runMs: number | null = firstRunMs(times, fromMs)
  for (; runMs !== null && runMs <= toMs; runMs = nextRunMs(times, runMs, runMs))
    runs.push(new Date(runMs).toISOString())
  return runs
}

/** The local time of each half hour, from `fromMs` on. */
function wallTimes({ timeZone, fromMs, toMs }: Period): number[] {
  const format = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' })
  return Array.from({ length: (toMs - fromMs) / SLOT_MS + 1 }, (_, slot) => {
    const atMs = fromMs + slot * SLOT_MS
    return timeZone === 'UTC' ? atMs : Date.parse(`${format.format(atMs).replace(' ', 'T')}Z`)
  })
}

/** @param isFixedTime a time that occurs twice then runs once, and one that does not occur runs after the gap. */
function calendar(period: Period, matches: Matches, isFixedTime: boolean): string[] {
  const walls = wallTimes(period)
  const runs: string[] = []
  let reachedMs = walls[0]!
  for (let slot = 1; slot < walls.length; slot++) {
    let isRun = !isFixedTime && matches(new Date(walls[slot]!))
    for (; isFixedTime && reachedMs < walls[slot]!; reachedMs += SLOT_MS)
      isRun ||= matches(new Date(reachedMs + SLOT_MS))
    if (isRun) runs.push(new Date(period.fromMs + slot * SLOT_MS).toISOString())
  }
  return runs
}

const at =
  (hour: number, minute: number): Matches =>
  (wall) =>
    wall.getUTCHours() === hour && wall.getUTCMinutes() === minute
const isLastDay: Matches = (wall) => new Date(wall.getTime() + DAY_MS).getUTCDate() === 1

const DAYS: Readonly<Record<string, Matches>> = {
  '*/10 * *': (wall) => wall.getUTCDate() % 10 === 1,
  '*/15 * *': (wall) => wall.getUTCDate() % 15 === 1,
  '1,30 * *': (wall) => [1, 30].includes(wall.getUTCDate()),
  '2,29-31 * *': (wall) => wall.getUTCDate() === 2 || wall.getUTCDate() >= 29,
  '31 * *': (wall) => wall.getUTCDate() === 31,
  '29 2 *': (wall) => wall.getUTCDate() === 29 && wall.getUTCMonth() === 1,
  '31 * 1': (wall) => wall.getUTCDate() === 31 || wall.getUTCDay() === 1,
  'L * *': isLastDay,
  // As release 0.2.0 accepted it.
  '5L * *': (wall) => wall.getUTCDate() === 5 || isLastDay(wall),
  '* 2,3 5L': (wall) => {
    const month = wall.getUTCMonth()
    return [1, 2].includes(month) && wall.getUTCDay() === 5 && new Date(+wall + 7 * DAY_MS).getUTCMonth() !== month
  },
}

test('no day is skipped or added, in a common year and a leap year', () => {
  const period = { timeZone: 'UTC', fromMs: Date.UTC(2027, 0, 1), toMs: Date.UTC(2028, 4, 5) }
  for (const [days, matches] of Object.entries(DAYS)) {
    const expected = calendar(period, (wall) => at(6, 0)(wall) && matches(wall), true)
    assert.ok(expected.length > 0)
    assert.deepEqual(runsOf(`0 6 ${days}`, period), expected, days)
  }
})

test('1 March follows February east and west of Greenwich', () => {
  for (const timeZone of ['Pacific/Auckland', 'Asia/Kolkata', 'America/Los_Angeles']) {
    const period = { timeZone, fromMs: Date.UTC(2027, 1, 20), toMs: Date.UTC(2027, 2, 4) }
    const expected = calendar(period, (wall) => at(0, 30)(wall) && DAYS['*/10 * *']!(wall), true)
    assert.deepEqual([expected.length, runsOf('30 0 */10 * *', period)], [2, expected], timeZone)
  }
})

/** The days on which clocks change in 2027. Santiago changes at midnight, and Lord Howe by half an hour. */
const CHANGES: Readonly<Record<string, readonly string[]>> = {
  'Europe/Berlin': ['03-28', '10-31'],
  'America/New_York': ['03-14', '11-07'],
  'America/Santiago': ['04-04', '09-05'],
  'Australia/Lord_Howe': ['04-04', '10-03'],
}

test('across a change of daylight saving time, a fixed time runs once a day and other patterns follow the clock', () => {
  for (const [timeZone, days] of Object.entries(CHANGES)) {
    for (const dayMs of days.map((day) => Date.parse(`2027-${day}T00:00Z`))) {
      const period = { timeZone, fromMs: dayMs - DAY_MS, toMs: dayMs + DAY_MS }
      const walls = wallTimes(period)
      assert.notEqual(walls.at(-1)! - walls[0]!, 2 * DAY_MS, `the clocks of ${timeZone} change`)
      for (const [hour, minute] of [0, 1, 2, 23].flatMap((hour) => [[hour, 0] as const, [hour, 30] as const])) {
        const cron = `${minute} ${hour} * * *`
        assert.deepEqual(runsOf(cron, period), calendar(period, at(hour, minute), true), `${cron} in ${timeZone}`)
      }
      const isAtNight: Matches = (wall) => wall.getUTCHours() <= 3 || wall.getUTCHours() === 23
      assert.deepEqual(runsOf('*/30 0-3,23 * * *', period), calendar(period, isAtNight, false), timeZone)
    }
  }
})
