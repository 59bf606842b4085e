"""Prints a test file for `promtool test rules`: python3 alert_cases.py RULES.

Each case describes the files of some nodes, minute by minute, and lists every alert that must fire at given minutes.
A healthy second cluster with the same node names runs beside most cases. Series use promtool's notation: `A+BxN` is
N + 1 samples that start at A and grow by B.
"""

import json
import sys
from typing import Any

MINUTES = 100
NAMES = ('n1', 'n2', 'n3')
DAY = 86400
CLOCK = f'0+60x{MINUTES}'
TIMESTAMP = 'metrics_timestamp_seconds'
FLUSHES = 'flush_duration_seconds_count'
FAST_FLUSHES = 'flush_duration_seconds_bucket{le="0.25"}'
ELECTIONS = 'leader_elections_total'
CERTIFICATE = 'certificate_expiry_timestamp_seconds'
RENEWAL = 'certificate_renewal_timestamp_seconds'
BACKUP = 'backup_timestamp_seconds'

File = dict[str, str]       # metric, without prefix or id label -> series


def always(value: float) -> str:
    return f'{value}+0x{MINUTES}'


def follower(metric: str, name: str) -> str:
    return f'follower_{metric}{{follower="{name}"}}'


def node(name: str, leader: str = 'n1', members: tuple[str, ...] = NAMES, **changes: str) -> File:
    """Returns the file of a healthy node. An empty leader means that the node knows none."""
    file = {TIMESTAMP: CLOCK, 'voters': always(len(members)), ELECTIONS: always(7), FLUSHES: f'0+99x{MINUTES}',
            FAST_FLUSHES: f'0+99x{MINUTES}', 'flush_in_progress_seconds': always(0.01),
            CERTIFICATE: always(31 * DAY), BACKUP: always(0), 'checksum_mismatch': always(0),
            'disk_low': always(0), 'disk_free_bytes': always(200), 'disk_advised_bytes': always(200),
            'damaged_files_total': always(0), 'repair_pending': always(0),
            'memory_low': always(0), 'memory_used_bytes': always(79), 'memory_budget_bytes': always(100)}
    file[f'leader{{leader="{leader}"}}' if leader else 'leader'] = always(1 if leader else 0)
    for member in members:
        file[f'member_voter{{member="{member}"}}'] = always(1)
        if name == leader != member:
            file[follower('silence_seconds', member)] = always(0.05)
            file[follower('lag_entries', member)] = always(50)
            file[follower('index', member)] = f'0+999x{MINUTES}'
    return file | changes


def dead(file: File) -> File:
    """Freezes the timestamp at minute 2. The other series must then be ignored, whatever they show."""
    return file | {TIMESTAMP: f'0 60 {always(120)}'}


def unscraped(file: File) -> File:
    """The node's exporter dies after minute 2."""
    return {metric: ('0 60 120' if metric == TIMESTAMP else f'{values.split("+")[0]}+0x2') + ' stale'
            for metric, values in file.items()}


def cluster(cluster_id: str = '1', site: str = 'a', **files: File) -> list[dict[str, str]]:
    """Returns the series of three nodes. A node that is not given is healthy, and one with {} has no file.

    Each node has its own host, except at the site `one`.
    """
    series = []
    for name, file in ({name: node(name) for name in NAMES} | files).items():
        for metric, values in file.items():
            stem, _, labels = metric.rstrip('}').partition('{')
            if stem == TIMESTAMP and not labels and cluster_id:
                labels = f'cluster_id="{cluster_id}"'
            instance = site if site == 'one' else f'{site}-{name}'
            series.append({'series': f'faultline_{stem}{{job="node",instance="{instance}",id="{name}",{labels}}}',
                           'values': values})
    return series


def check(minute: int, alerts: str) -> dict[str, Any]:
    """`alerts` holds words ALERT or ALERT:NODE, of cluster 1 unless they end in @ (no cluster id)."""
    samples = []
    for word in alerts.split():
        alert, _, name = word.rstrip('@').partition(':')
        labels = [f'alertname="Faultline{alert}"'] + [f'id="{name}"'] * bool(name)
        labels += ['cluster_id="1"'] * (not word.endswith('@'))
        samples.append({'labels': '{' + ','.join(labels) + '}', 'value': 1})
    return {'expr': 'count by (alertname, cluster_id, id) (ALERTS{alertstate="firing"})',
            'eval_time': f'{minute}m', 'exp_samples': samples}


def case(name: str, series: list[dict[str, str]], firing: dict[int, str], alone: bool = False) -> dict[str, Any]:
    # Alerts that fire at any other minute would go unnoticed, so a quiet case is checked throughout.
    minutes = firing or {minute: '' for minute in range(21)}
    return {'name': name, 'interval': '1m', 'input_series': series + ([] if alone else cluster('2', 'b')),
            'promql_expr_test': [check(minute, alerts) for minute, alerts in minutes.items()]}


def leader_sees(silence: float = 0.05, lag: int = 50, index: str = f'0+999x{MINUTES}') -> File:
    """Returns the file of leader n1, with these values for n3."""
    return node('n1') | {follower('silence_seconds', 'n3'): always(silence),
                         follower('lag_entries', 'n3'): always(lag), follower('index', 'n3'): index}


def availability_cases() -> list[dict[str, Any]]:
    lost = {name: node(name, '') for name in NAMES}
    under_n2 = node('n2', 'n2') | {follower('silence_seconds', 'n1'): always(99)}
    brief = {name: node(name) | {'leader{leader="n1"}': f'1 1 stale {always(1)}', 'leader': '_ _ 0 stale'}
             for name in NAMES}
    two = ('n1', 'n2')
    return [
        case('healthy', cluster(), {}),
        case('no node knows a leader', cluster(**lost), {0: '', 2: 'NoLeader'}),
        case('one scrape falls into an election', cluster(**brief), {}),
        case('the leader and a follower are dead', cluster(n1=dead(node('n1')), n2=dead(node('n2')), n3=lost['n3']),
             {2: '', 8: 'NoLeader MemberDown:n1 MemberDown:n2 StaleMetrics:n1 StaleMetrics:n2'}),
        case('all nodes are dead', cluster(**{name: dead(node(name)) for name in NAMES}),
             {8: 'NoLeader ' + ' '.join(f'MemberDown:{name} StaleMetrics:{name}' for name in NAMES)}),
        case('a dead leader has a successor',
             cluster(n1=dead(leader_sees(99, 99999)), n2=under_n2, n3=node('n3', 'n2')),
             {12: 'MemberDown:n1 StaleMetrics:n1'}),
        case('a follower is cut off', cluster(n1=leader_sees(11, 99999), n3=lost['n3']), {0: '', 9: 'MemberDown:n3'}),
        case('a whole host is dead', cluster(n1=leader_sees(99), n3={}), {9: 'MemberDown:n3 StaleMetrics:n3'}),
        case('a cluster never forms', cluster('', n1=lost['n1'], n2={}, n3={}), {2: 'NoLeader:n1@'}),
        case('a node waits for its join', cluster() + cluster('', 'c', n1=node('n1', '', ()), n2={}, n3={}), {}),
        case('a removed member still runs with its old members',
             cluster(n1=node('n1', members=two), n2=node('n2', members=two), n3=lost['n3']), {}),
    ]


def collection_cases() -> list[dict[str, Any]]:
    two = ('n1', 'n2')
    restored = {name: node(name) | {TIMESTAMP: '0+60x3', TIMESTAMP + '{cluster_id="3"}': f'_ _ _ _ 240+60x{MINUTES}'}
                for name in NAMES}
    restored_two = {name: {metric: values for metric, values in restored[name].items() if 'n3' not in metric}
                    for name in two}
    vanished = {name: unscraped(node(name)) for name in NAMES}
    returned = {TIMESTAMP: f'_x10 600+60x{MINUTES}'}
    missing = 'ClusterMissing StaleMetrics:n1 StaleMetrics:n2 StaleMetrics:n3'
    return [
        case('the exporter of a follower is dead', cluster(n3=unscraped(node('n3'))), {3: '', 20: 'StaleMetrics:n3'}),
        case('the exporter of the leader is dead', cluster(n1=unscraped(node('n1'))), {20: 'StaleMetrics:n1'}),
        case('the exporter of the leader is dead, and a follower is cut off', cluster(n1={}, n3=node('n3', '')),
             {9: 'StaleMetrics:n1 MemberDown:n3'}),
        case('all hosts of one cluster are off', cluster(**vanished),
             {4: '', 6: missing, 90: missing}),
        case('all hosts of the only cluster are off', cluster(**vanished), {4: '', 6: missing + ' StaleMetrics@'},
             alone=True),
        case('one host returns without its data', cluster(**vanished) + cluster('', n1=returned, n2={}, n3={}),
             {20: 'ClusterMissing StaleMetrics:n2 StaleMetrics:n3'}),
        case('there are no metrics at all', [], {1: '', 3: 'StaleMetrics@'}, alone=True),
        case('a member was removed with its file',
             cluster(n1=node('n1', members=two), n2=node('n2', members=two), n3=unscraped(node('n3'))), {}),
        case('clocks are an hour off', cluster(n1=node('n1') | {TIMESTAMP: f'3600+60x{MINUTES}'},
                                               n2=node('n2') | {TIMESTAMP: f'-3600+60x{MINUTES}'}), {}),
        case('two leaders share one exporter',
             cluster('1', 'one', n1=leader_sees(99, 99999), n2=node('n2', 'n2') | {follower('silence_seconds', 'n3'):
                     always(99), follower('lag_entries', 'n3'): always(99999)}), {9: 'MemberDown:n3'}),
        case('a restore changes the cluster id', cluster(**restored), {}),
        case('a restore leaves out a lost host', cluster(**restored_two, n3=vanished['n3']), {20: 'StaleMetrics:n3'}),
    ]


def performance_cases() -> list[dict[str, Any]]:
    restarted = {FLUSHES: f'900 990 0+99x{MINUTES}', FAST_FLUSHES: f'500 590 0+99x{MINUTES}',
                 ELECTIONS: f'90 90 {always(0)}'}
    rolling = {name: node(name) | {ELECTIONS: f'0 0 1 2 {always(3)}'} for name in NAMES}
    troubled = {ELECTIONS: f'0+9x{MINUTES}', 'flush_in_progress_seconds': always(60), CERTIFICATE: always(0),
                'disk_free_bytes': always(150)}
    return [
        case('elections are frequent across a restart',
             cluster(n2=node('n2') | {ELECTIONS: f'7 8 9 10 1 2 {always(3)}'}),
             {2: '', 7: 'FrequentElections', 20: ''}),
        case('a rolling restart elects three leaders', cluster(**rolling), {}),
        case('a restart resets the counters', cluster(n2=node('n2') | restarted), {}),
        case('a follower is far behind', cluster(n1=leader_sees(lag=10001)), {4: '', 6: 'FollowerLag:n3'}),
        case('a follower is slightly behind and stuck', cluster(n1=leader_sees(lag=1, index=always(5))),
             {6: 'FollowerLag:n3'}),
        case('the cluster is idle', cluster(n1=leader_sees(lag=0, index=always(5))), {}),
        case('a flush hangs', cluster(n2=node('n2', flush_in_progress_seconds='0 0 6+60x5 0')),
             {2: '', 3: 'SlowDisk:n2', 8: ''}),
        case('flushes are slow', cluster(n2=node('n2') | {FAST_FLUSHES: f'0+97x{MINUTES}'}), {9: 'SlowDisk:n2'}),
        case('one flush is slow', cluster(n2=node('n2') | {FAST_FLUSHES: f'0 99 197+99x{MINUTES}'}), {}),
        case('a stale file shows trouble', cluster(n1=leader_sees(99), n3=dead(node('n3') | troubled)),
             {12: 'MemberDown:n3 StaleMetrics:n3'}),
    ]


def storage_cases() -> list[dict[str, Any]]:
    filling = node('n2', disk_free_bytes=f'199+0x7 99+0x4 {always(500)}', disk_low=f'0+0x7 1+0x4 {always(0)}')
    return [
        case('a disk fills up, and gets more room', cluster(n2=filling),
             {4: '', 6: 'DiskFilling:n2', 10: 'DiskLow:n2', 14: ''}),
        case('the memory fills up, and keys are deleted',
             cluster(n2=node('n2', memory_used_bytes=f'80+0x7 100+0x4 {always(50)}',
                             memory_low=f'0+0x7 1+0x4 {always(0)}')),
             {4: '', 6: 'MemoryFilling:n2', 10: 'MemoryFilling:n2 MemoryLow:n2', 14: ''}),
        case('a client leaks leases, and they are released',
             cluster(n1=node('n1', lease_limited_clients=f'0 0 1+0x3 {always(0)}')),
             {2: '', 4: 'LeasesRefused', 7: ''}),
        case('a host lacks the rules, and then has other ones',
             cluster(n1=node('n1', rights_checksum=always(5)), n2=node('n2', rights_checksum=always(5)),
                     n3=node('n3', rights_checksum=f'_x17 6+0x2 {always(5)}')),
             {14: '', 16: 'RightsDiffer', 19: 'RightsDiffer', 21: ''}),
        case('all hosts have the same rules and revocations',
             cluster(**{n: node(n, rights_checksum=always(5), revocations_checksum=always(6)) for n in NAMES}), {}),
        case('only one host has a revocation', cluster(n2=node('n2', revocations_checksum=always(6))),
             {4: '', 6: 'RevocationMissing'}),
        case('only one host has a revocation list', cluster(n2=node('n2', revocation_lists_checksum=always(6))),
             {4: '', 6: 'RevocationMissing'}),
        case('a missing checksum of revocation lists equals that of no lists',
             cluster(n2=node('n2', revocation_lists_checksum=always(0))), {}),
        case('a host refuses remote clients', cluster(n2=node('n2', refusing_clients=f'1+0x4 {always(0)}')),
             {1: '', 3: 'HostRefusesClients:n2', 6: ''}),
        case('a snapshot briefly takes space', cluster(n2=node('n2', disk_free_bytes=f'200 150 {always(200)}')), {}),
        case('a replica differs until it is replaced', cluster(n3=node('n3', checksum_mismatch=f'0 0 1 1 {always(0)}')),
             {1: '', 2: 'ChecksumMismatch:n3', 4: ''}),
        case('a node repairs a file', cluster(n2=node('n2', damaged_files_total=f'0 0 {always(1)}')),
             {1: '', 2: 'DamagedFiles:n2', 61: 'DamagedFiles:n2', 63: ''}),
        case('a repair does not end', cluster(n2=node('n2', repair_pending=always(1))),
             {14: '', 16: 'RepairPending:n2'}),
    ]


def between_evaluations(test: dict[str, Any]) -> dict[str, Any]:
    """Moves each scrape 30 s away from the evaluations, so that a range of one minute holds only one sample."""
    def spread(values: str) -> str:
        first, step = (float(number) for number in values.partition('x')[0].split('+'))
        return ' '.join(f'_ {first + step * minute}' for minute in range(21))

    return test | {'interval': '30s',
                   'input_series': [series | {'values': spread(series['values'])} for series in test['input_series']]}


def skewed(name: str, offset: int, backup_age: int = 60) -> File:
    """Returns the file of a healthy node whose clock is ahead by `offset` seconds."""
    return node(name) | {TIMESTAMP: f'{offset}+60x{MINUTES}', BACKUP: always(offset - backup_age)}


def clock_cases() -> list[dict[str, Any]]:
    def all_skewed(offset: int, backup_age: int = 60) -> dict[str, File]:
        return {name: skewed(name, offset, backup_age) for name in NAMES}

    old = all_skewed(0, 2 * DAY)
    stopped = {name: node(name) | {TIMESTAMP: f'300 360 {always(420)}'} for name in NAMES}
    return [
        between_evaluations(case('clocks are ahead, with one scrape per minute', cluster(**all_skewed(300)), {})),
        between_evaluations(case('clocks are behind, with one scrape per minute', cluster(**all_skewed(-300)), {})),
        between_evaluations(case('nodes with wrong clocks have no leader',
                                 cluster(**{name: node(name, '') | {TIMESTAMP: f'300+60x{MINUTES}'} for name in NAMES}),
                                 {4: 'NoLeader'})),
        case('nodes with wrong clocks die', cluster(**stopped),
             {12: 'NoLeader ' + ' '.join(f'MemberDown:{name} StaleMetrics:{name}' for name in NAMES)}),
        case('the only other backup is dated in the future', cluster(**old | {'n3': skewed('n3', 0, -30 * DAY)}),
             {61: 'BackupTooOld'}),
        case('all backups are dated in the future', cluster(**all_skewed(0, -30 * DAY)), {61: 'BackupTooOld'}),
        case('clocks are a month ahead, and the backups are old', cluster(**all_skewed(30 * DAY, 2 * DAY)),
             {61: 'BackupTooOld'}),
        case('clocks are a month ahead, and the backups are recent', cluster(**all_skewed(30 * DAY)), {70: ''}),
        case('clocks are a month behind, and the backups are recent', cluster(**all_skewed(-30 * DAY)), {70: ''}),
    ]


def host_cases() -> list[dict[str, Any]]:
    old = {name: node(name) | {BACKUP: always(-2 * DAY)} for name in NAMES}
    bare = {name: {metric: values for metric, values in node(name).items() if metric not in (BACKUP, CERTIFICATE)}
            for name in NAMES}
    return [
        case('a certificate expires soon', cluster(n2=node('n2') | {CERTIFICATE: always(29 * DAY)}),
             {6: 'CertificateExpiring:n2'}),
        case('a certificate has expired', cluster(n2=node('n2') | {CERTIFICATE: always(-DAY)}),
             {6: 'CertificateExpiring:n2'}),
        case('a certificate for one day is not renewed in time',
             cluster(n2=node('n2') | {CERTIFICATE: always(DAY / 4 + 600), RENEWAL: always(600)}),
             {9: '', 14: '', 17: 'CertificateExpiring:n2'}),
        case('one authority issues for both roles',
             cluster(n1=node('n1', shared_authority=always(0)), n2=node('n2', shared_authority=always(1))),
             {4: '', 6: 'SharedAuthority:n2'}),
        case('all backups are old', cluster(**old), {59: '', 61: 'BackupTooOld'}),
        case('one host has a recent backup', cluster(**old | {'n3': node('n3')}), {70: ''}),
        case('the exporter of that host is dead', cluster(**old | {'n3': unscraped(node('n3'))}),
             {70: 'StaleMetrics:n3'}),
        case('the nodes run without faultline-host', cluster(**bare), {70: ''}),
    ]


print(json.dumps({'rule_files': [sys.argv[1]], 'evaluation_interval': '1m',
                  'tests': availability_cases() + collection_cases() + performance_cases() + storage_cases()
                  + host_cases() + clock_cases()}, indent=1))
