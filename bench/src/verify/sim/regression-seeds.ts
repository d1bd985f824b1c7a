/**
 * Seeds that once found a bug in the broker.
 *
 * A seed reproduces the same run only as long as the simulation draws the same numbers. Each bug is therefore described
 * here. Mutation testing (`npm run mutants`) covers these classes of bugs independently of the seeds.
 */
export const REGRESSION_SEEDS: ReadonlyMap<number, string> = new Map([
  [1, 'after a failed sync and a restart, recovery did not rewrite batches that the page cache had marked clean'],
  [
    9,
    'after a clock was set back by an hour, controllers did not look up the leader, and a broker was down for that hour',
  ],
  [13, 'a partition that could not be opened on a full disk was not opened once space was freed'],
  [24, 'a broker whose replica of the metadata log was corrupt never started again'],
  [60, 'a data directory restored from an old copy voted a second time in a term'],
  [6023, 'a late registration of an earlier start cost a healthy broker all its replicas'],
  [8022, 'a broker with old metadata permanently refused all brokers from which it could have got newer metadata'],
  [176649151, 'a truncation whose sync had failed was never repeated, so its bytes stayed in a sealed segment'],
  [377906565756, 'a disk that was full before the log was open counted as a permanent failure'],
  [18, 'a broker with a corrupt replica of the metadata waited for that replica to report that it was replaced'],
  [1071358058645, 'a partial write to a full disk reappeared in a sealed segment, which then counted as corrupt'],
  [
    1071358059349,
    'a broker with an old replica of the metadata registered through that replica, and waited indefinitely',
  ],
  [1071358059411, 'the scrubber read a log while it was truncated, and reported corruption'],
  [1071358059424, 'old rejections on a slow link counted as evidence that a replica had lost data'],
  [384, 'a new replica on a slow link received its first entries repeatedly, and never the membership'],
  [
    938,
    'a partition that was moved before its first election never got a leader, and blocked a broker that had lost its disk',
  ],
  [442798833125, 'replicas of a new partition that opened after a first one was lost all waited for a leader'],
  [699828365, 'the simulated network kept the backlog of a slow link for minutes after the link had healed'],
])

/** The same for `--tiering`. */
export const TIERING_SEEDS: ReadonlyMap<number, string> = new Map([
  [15, 'a replica that had removed uploaded segments forgot their producers when it lost its newest snapshot'],
  [19, 'with little memory, a manifest and its pages evicted each other, and a cold read never completed'],
  [70, 'a leader that had missed the deletion of the history never uploaded again'],
  [606, 'a move was replaced after its new replica had become a voter, which then deleted its log'],
  [1003, 'a leader that had started beyond an open transaction never ended it, which stalled the older replicas'],
  [169420619, 'the simulation missed a commit that a former leader published in the next term'],
  [224408338, 'a wiped controller voted for a restarted one that had missed its first registration'],
  [330088891, 'a controller stayed empty while it waited for its registration, and a wiped one elected it'],
  [564897409, 'a read of the bucket was out of range after retention had passed only offsets without records'],
  [568355442, "the simulation compared the replicas' files while an entry was in flight"],
  [730307548, 'a search by timestamp failed when its segment was removed from the disk meanwhile'],
  [795282061, 'the simulation missed that remote storage was disabled for a moment'],
  [795282117, "a fork began beyond its own end, because retention had passed its source's manifest"],
  [795282173, 'a voter from a disk snapshot caught up with a new leader that had removed an abort marker'],
  [795282879, "the simulation's final read first waited for the end of the read in progress"],
])

/** The same for `--tiering --disasters`. */
export const TIERING_DISASTER_SEEDS: ReadonlyMap<number, string> = new Map([
  [248271192, "a sole survivor that restarted during the recovery waited indefinitely for a lost controller's clock"],
  [432347508, 'the simulation missed the start of a survivor that had installed a snapshot and then stopped'],
])

/** The same for `--moves`. */
export const MOVE_SEEDS: ReadonlyMap<number, string> = new Map([
  [350, 'a broker was not told that the leader had replaced its replica of the metadata log'],
  [632, 'a leader on a decommissioned broker handed the partition to a replica that the move removed'],
  [643, 'a move took effect after its request had timed out'],
  [1004460310, 'a partition kept two of three replicas after the move that added the third was cancelled late'],
  [1004460436, 'the simulated network kept the backlog of a slow link after its bandwidth had risen'],
  [1004460890, 'a broker failed when it passed on the registration of a broker that was removed right afterwards'],
  [1004461013, 'a restarted replica skipped a membership change that followed a truncated one'],
  [268774470, 'a balancing round ended on reports from before a broker joined, which then stayed empty'],
  [615672247, "the simulated operator's repeated deletion removed a newer topic with the same name"],
])

/** The same for `--sites`. */
export const SITE_SEEDS: ReadonlyMap<number, string> = new Map([
  [10, "no fault, but a standby falls behind the start of its leader's log, which few seeds reach"],
  [393, "a promotion lost a survivor's latest registration, so that it counted as down until its next start"],
  [464, 'a disk that filled up while a membership change was stored stopped the replica permanently'],
  [1016732279, 'after a switch, a broker with a corrupt metadata log asked only the former controllers for a rebuild'],
])

/** The same for `--site-losses`. */
export const SITE_LOSS_SEEDS: ReadonlyMap<number, string> = new Map([
  [64004427, 'a deposed coordinator returned an offset that its successor had replaced'],
  [64004511, 'a survivor that crashed while its metadata replica was replaced contacted only the lost site'],
  [64004976, 'a standby kept the group offsets of a diverged replica, and served them after a switch'],
  [643676657, "a replica's high watermark fell when it loaded the bucket's history during a reset of its log"],
  [643677328, "a standby took a restored leader's entries for duplicates of its own uncommitted ones"],
  [563249327817, 'the simulation missed the start of a standby that had only installed a snapshot'],
  [887283036, 'a standby was compared with a restored leader by an outline from before its last commit'],
  [887283390, "a diverged standby whose log ended at the start of its leader's was never rebuilt"],
  [887283752, 'a diverged standby was kept, because both histories ended with equal leader changes'],
])

/** The same for `--tiering --rollbacks`. */
export const ROLLBACK_SEEDS: ReadonlyMap<number, string> = new Map([
  [670340310, 'after the restore, the simulation took the membership of a replica that was behind for the newest'],
])

/** The same for `--schemas`. */
export const SCHEMA_SEEDS: ReadonlyMap<number, string> = new Map([
  [266625525, "a controller that had missed another's first registration took its vote after it had lost its disk"],
  [72927293, 'a sole replica that was reopened after a disk error never continued its move'],
])

/** The same for `--schemas --disasters`. */
export const SCHEMA_DISASTER_SEEDS: ReadonlyMap<number, string> = new Map([
  [292286095, 'a move to a lost broker never ended, because most of its old replicas were lost too'],
])

/** The same for `--keys`. */
export const KEY_SEEDS: ReadonlyMap<number, string> = new Map([
  [623347970, 'the simulation missed that a replica from an old copy was replaced after it had caught up'],
])

/** The same for `--convergence`. */
export const CONVERGENCE_SEEDS: ReadonlyMap<number, string> = new Map([
  [160060615, 'the simulation missed that a sole voter had committed the addition of a second one while it opened'],
  [1008277136, 'the cluster claimed to tolerate a failure while its change from one controller to three was stalled'],
])

/**
 * The seeds above that were found by brokers without a journal, and keep running that way, by the flags of their
 * variant. A seed that is found with the options that it draws does not belong here.
 */
export const SEEDS_WITHOUT_JOURNAL: ReadonlyMap<string, readonly number[]> = new Map([
  [
    '--broker',
    [
      1, 9, 13, 24, 60, 6023, 8022, 176649151, 377906565756, 18, 1071358058645, 1071358059349, 1071358059411,
      1071358059424, 384, 938, 442798833125, 699828365,
    ],
  ],
  [
    '--broker --tiering',
    [
      15, 19, 70, 606, 1003, 169420619, 224408338, 330088891, 564897409, 568355442, 730307548, 795282061, 795282117,
      795282173, 795282879,
    ],
  ],
  ['--broker --tiering --disasters', [248271192, 432347508]],
  ['--broker --moves', [350, 632, 643, 1004460310, 1004460436, 1004460890, 1004461013, 268774470, 615672247]],
  ['--broker --sites', [10, 393, 464, 1016732279]],
  [
    '--broker --site-losses',
    [64004427, 64004511, 64004976, 643676657, 643677328, 563249327817, 887283036, 887283390, 887283752],
  ],
  ['--broker --tiering --rollbacks', [670340310]],
  ['--broker --schemas', [266625525, 72927293]],
  ['--broker --schemas --disasters', [292286095]],
  ['--broker --keys', [623347970]],
  ['--broker --convergence', [160060615, 1008277136]],
])
