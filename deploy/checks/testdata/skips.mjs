import { test } from 'node:test'
import { missingTool } from '@stratalog/test-support'

test('passes', () => {})
test('without a reason', { skip: true }, () => {})
test('needs another platform', { skip: 'needs Plan 9' }, () => {})
test('needs a tool', (t) => t.skip(missingTool('hammer')))
