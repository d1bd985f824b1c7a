/** A Prometheus process that scrapes local brokers at a short interval. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '@stratalog/broker/free-ports'

export interface PrometheusOptions {
  /** An empty directory. */
  readonly directory: string
  /** Text of a file of alert rules. */
  readonly rules: string
  /** `HOST:PORT` of each broker. */
  readonly targets: readonly string[]
}

interface Alert {
  readonly state: string
  readonly labels: Readonly<Record<string, string>>
}

interface ApiResponse<Data> {
  readonly status: string
  readonly error?: string
  readonly data: Data
}

const START_TIMEOUT_MS = 30_000

export function hasPrometheus(): boolean {
  return spawnSync('prometheus', ['--version']).error === undefined
}

export class PrometheusProcess implements AsyncDisposable {
  readonly #process: ChildProcess
  readonly #url: string

  private constructor(process: ChildProcess, url: string) {
    this.#process = process
    this.#url = url
  }

  /** Resolves when Prometheus responds. */
  static async start({ directory, rules, targets }: PrometheusOptions): Promise<PrometheusProcess> {
    writeFileSync(join(directory, 'alerts.yml'), rules)
    const config = {
      global: { scrape_interval: '2s', scrape_timeout: '2s', evaluation_interval: '1s' },
      rule_files: ['alerts.yml'],
      scrape_configs: [{ job_name: 'stratalog', static_configs: [{ targets }] }],
    }
    // JSON is YAML, too.
    writeFileSync(join(directory, 'prometheus.yml'), JSON.stringify(config))
    const [port] = await freePorts(1)
    const address = `127.0.0.1:${port}`
    const flags = [
      `--config.file=${join(directory, 'prometheus.yml')}`,
      `--storage.tsdb.path=${join(directory, 'data')}`,
      `--web.listen-address=${address}`,
      '--log.level=warn',
    ]
    const started = new PrometheusProcess(spawn('prometheus', flags, { stdio: 'inherit' }), `http://${address}`)
    const deadlineMs = performance.now() + START_TIMEOUT_MS
    while (!(await started.#isReady())) {
      if (performance.now() > deadlineMs) {
        await started[Symbol.asyncDispose]()
        throw new Error(`Prometheus does not respond after ${START_TIMEOUT_MS / 1000} s`)
      }
      await new Promise((resolve) => setTimeout(resolve, 200))
    }
    return started
  }

  /** Returns the names of the firing alerts, sorted and without duplicates. */
  async firingAlerts(): Promise<readonly string[]> {
    const { alerts } = await this.#get<{ readonly alerts: readonly Alert[] }>('/api/v1/alerts')
    const names = alerts.filter(({ state }) => state === 'firing').map(({ labels }) => labels['alertname'] ?? '')
    return [...new Set(names)].sort()
  }

  /** Returns the number of series that a query matches. Throws if Prometheus rejects the query. */
  async countSeries(query: string): Promise<number> {
    const { result } = await this.#get<{ readonly result: readonly unknown[] }>(
      `/api/v1/query?query=${encodeURIComponent(query)}`,
    )
    return result.length
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return
    const ended = once(this.#process, 'exit')
    this.#process.kill()
    await ended
  }

  async #isReady(): Promise<boolean> {
    try {
      return (await fetch(`${this.#url}/-/ready`)).ok
    } catch {
      return false
    }
  }

  async #get<Data>(path: string): Promise<Data> {
    const response = (await (await fetch(`${this.#url}${path}`)).json()) as ApiResponse<Data>
    if (response.status !== 'success') throw new Error(`${path}: ${response.error}`)
    return response.data
  }
}
